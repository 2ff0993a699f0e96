// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
)

// keptPart is a file of the host that belongs at an offset of the node archive. The upload lacks it.
type keptPart struct {
	Path, SHA256 string
	Offset, Size int64
}

// withKept passes the complete archive to read. It verifies the copied bytes, because a file may have changed since the
// controllers read its hash.
func (h *Host) withKept(upload io.Reader, kept []keptPart, read func(io.Reader) error) (changed bool, err error) {
	var pieces []io.Reader
	var intact []func() bool
	var position int64
	for _, part := range kept {
		file, err := os.Open(h.tree.At(part.Path))
		if err != nil {
			return true, err
		}
		defer file.Close()
		hash := sha256.New()
		content := io.TeeReader(io.LimitReader(file, part.Size), hash)
		pieces, position = append(pieces, io.LimitReader(upload, part.Offset-position), content), part.Offset+part.Size
		intact = append(intact, func() bool {
			_, _ = io.Copy(io.Discard, content) // read may have failed before it
			return hex.EncodeToString(hash.Sum(nil)) == part.SHA256
		})
	}
	err = read(io.MultiReader(append(pieces, upload)...))
	for i, part := range kept {
		if !intact[i]() {
			return true, fmt.Errorf("%s has changed meanwhile, and is sent again", part.Path)
		}
	}
	return false, err
}
