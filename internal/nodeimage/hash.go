// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// contentHash is a hash of the inputs of a build. Equal hashes mean that the result can be reused.
type contentHash struct{ hash hash.Hash }

// newContentHash starts a hash. kind identifies the build procedure and its version: change it if the
// same inputs must give a new result.
func newContentHash(kind string) contentHash {
	h := contentHash{sha256.New()}
	h.add("kind", kind)
	return h
}

// add hashes named values. Different calls always give different input to the hash.
func (h contentHash) add(name string, values ...string) {
	fmt.Fprintf(h.hash, "%q", name)
	for _, value := range values {
		fmt.Fprintf(h.hash, " %q", value)
	}
	fmt.Fprintln(h.hash)
}

// addSources hashes the source files under dir with their relative paths. The hash is the same for a
// checkout and for the sources in the program.
func (h contentHash) addSources(dir string) error {
	if err := h.addSourcesOf(os.DirFS(filepath.Dir(dir)), filepath.Base(dir)); err != nil {
		return fmt.Errorf("hash sources in %s: %w", dir, err)
	}
	return nil
}

func (h contentHash) addSourcesOf(tree fs.FS, dir string) error {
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
		h.add("file", filepath.Base(dir), relative, hex.EncodeToString(sum[:]))
		return nil
	})
}

// sum returns the hash in hexadecimal.
func (h contentHash) sum() string { return hex.EncodeToString(h.hash.Sum(nil)) }

// fileSum returns the SHA-256 of a file in hexadecimal.
func fileSum(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	digest := sha256.New()
	if _, err := io.Copy(digest, file); err != nil {
		return "", err
	}
	return hex.EncodeToString(digest.Sum(nil)), nil
}
