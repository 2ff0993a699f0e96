// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// findRestic returns the controllers' restic, which the machine keeps. If they have none, an earlier one or the machine's own serves.
func (s *session) findRestic(ctx context.Context) (path string, err error) {
	prefix, address := filepath.Join(s.root, filepath.Dir(protocol.Program), "restic-"), protocol.ResticPath+runtime.GOARCH
	present, _ := filepath.Glob(prefix + "*") // the pattern is valid
	err = s.request(ctx, http.MethodHead, address, nil, func(r *http.Response) error {
		path = prefix + r.Header.Get("ETag")
		return nil
	})
	if err != nil || slices.Contains(present, path) {
		return path, err
	}
	for _, other := range append(present, s.root+"/usr/local/bin/restic") {
		if _, err := os.Stat(other); err == nil && path == prefix {
			return other, nil
		}
	}
	err = s.request(ctx, http.MethodGet, address, nil, func(r *http.Response) error {
		if r.StatusCode != http.StatusOK {
			cause, _ := io.ReadAll(r.Body)
			return fmt.Errorf("the controllers have no restic (%s); put its official release at /usr/local/bin/restic", bytes.TrimSpace(cause))
		}
		path = prefix + r.Header.Get("ETag")
		return saveProgram(path, r.Body)
	})
	for _, other := range present {
		if err == nil && other != path {
			_ = os.Remove(other) // it only takes space
		}
	}
	return path, err
}

func saveProgram(path string, content io.Reader) error {
	file, err := os.CreateTemp(filepath.Dir(path), "download-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	sum := sha256.New()
	if err := cmp.Or(node.WritePaced(file, io.TeeReader(content, sum), make([]byte, 1<<18)), file.Chmod(0o755), file.Sync(), file.Close()); err != nil {
		return err
	}
	if !strings.HasSuffix(path, hex.EncodeToString(sum.Sum(nil))) {
		return errors.New("restic was damaged in its transfer; try again")
	}
	return os.Rename(file.Name(), path)
}
