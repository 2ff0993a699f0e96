// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// UnpackSources returns a folder below the cache with the files of an archive. The folder's name is the
// hash of the archive. A folder with missing, changed or additional files is replaced.
func UnpackSources(archive []byte, cache string) (string, error) {
	sum := sha256.Sum256(archive)
	dir := filepath.Join(cache, "sources", hex.EncodeToString(sum[:8]))
	files := sources.Files(archive)
	if holdsExactly(dir, files) {
		return dir, nil
	}
	if err := replaceSources(dir, files); err != nil {
		return "", fmt.Errorf("unpack the sources of images: %w; set SLIPWAY_CACHE to a directory that can be written", err)
	}
	return dir, nil
}

// replaceSources writes the files to dir, unless another process did so first.
func replaceSources(dir string, files map[string][]byte) error {
	parent := filepath.Dir(dir)
	if err := makeReadableDir(parent); err != nil {
		return err
	}
	lock, err := os.OpenFile(filepath.Join(parent, ".lock"), os.O_CREATE|os.O_RDWR|syscall.O_CLOEXEC, 0o644)
	if err != nil {
		return err
	}
	defer lock.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := buildenv.WaitForLock(ctx, buildenv.Options{}, lock, lock.Name()); err != nil {
		return err
	}
	if holdsExactly(dir, files) {
		return nil
	}
	if err := filetree.RemoveUnfinishedIn(parent); err != nil {
		return err
	}
	unfinished, err := filetree.MakeUnfinished(dir)
	if err != nil {
		return err
	}
	defer os.RemoveAll(unfinished)
	for name, data := range files {
		path := filepath.Join(unfinished, filepath.FromSlash(name))
		if err := makeReadableDir(filepath.Dir(path)); err != nil {
			return err
		}
		if err := os.WriteFile(path, data, 0o644); err != nil {
			return err
		}
		if err := os.Chmod(path, 0o644); err != nil {
			return err
		}
	}
	return filetree.ReplaceDir(unfinished, dir)
}

// makeReadableDir creates a directory and its parents. Other users can read the ones that it creates,
// whatever the umask is: a cache can be used by root and by an ordinary user.
func makeReadableDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeReadableDir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return nil
		}
		return err
	}
	return os.Chmod(dir, 0o755)
}

// holdsExactly reports whether dir contains these files and no others.
func holdsExactly(dir string, files map[string][]byte) bool {
	found := 0
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		want, known := files[filepath.ToSlash(name)]
		if !known || !entry.Type().IsRegular() {
			return fs.ErrExist
		}
		data, err := os.ReadFile(path)
		if err == nil && !bytes.Equal(data, want) {
			err = fs.ErrInvalid
		}
		found++
		return err
	})
	return err == nil && found == len(files)
}
