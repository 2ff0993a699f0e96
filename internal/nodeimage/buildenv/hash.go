// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// Hash is a hash of the inputs of a build. Equal hashes mean that the result can be reused.
type Hash struct{ hash hash.Hash }

// NewHash starts a hash. kind identifies the build procedure and its version: change it if the
// same inputs must give a new result.
func NewHash(kind string) Hash {
	h := Hash{sha256.New()}
	h.Add("kind", kind)
	return h
}

// Add hashes named values. Different calls always give different input to the hash.
func (h Hash) Add(name string, values ...string) {
	fmt.Fprintf(h.hash, "%q", name)
	for _, value := range values {
		fmt.Fprintf(h.hash, " %q", value)
	}
	fmt.Fprintln(h.hash)
}

// AddSources hashes the source files under dir with their relative paths. The hash is the same for a
// checkout and for the sources in the program.
func (h Hash) AddSources(dir string) error {
	if err := h.AddSourcesOf(os.DirFS(filepath.Dir(dir)), filepath.Base(dir)); err != nil {
		return fmt.Errorf("hash sources in %s: %w", dir, err)
	}
	return nil
}

func (h Hash) AddSourcesOf(tree fs.FS, dir string) error {
	return fs.WalkDir(tree, dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || !sources.IsSource(path) {
			return err
		}
		relative, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		data, err := fs.ReadFile(tree, path)
		if err != nil {
			return err
		}
		sum := sha256.Sum256(sources.Normalize(data))
		h.Add("file", filepath.Base(dir), relative, hex.EncodeToString(sum[:]))
		return nil
	})
}

// Sum returns the hash in hexadecimal.
func (h Hash) Sum() string { return hex.EncodeToString(h.hash.Sum(nil)) }
