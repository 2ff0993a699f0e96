// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

func TestUnpackSourcesRepairs(t *testing.T) {
	archive := txtar.Format(&txtar.Archive{Files: []txtar.File{{Name: "v1.37/go.mod", Data: []byte("module a\n")}, {Name: "network/main.go", Data: []byte("package main\n")}}})
	cache := t.TempDir()
	for name, damage := range map[string]func(dir string) error{
		"nothing":         func(string) error { return nil },
		"empty file":      func(dir string) error { return os.Truncate(filepath.Join(dir, "v1.37/go.mod"), 0) },
		"missing file":    func(dir string) error { return os.Remove(filepath.Join(dir, "v1.37/go.mod")) },
		"additional file": func(dir string) error { return os.WriteFile(filepath.Join(dir, "network/more.go"), nil, 0o644) },
		"folder for a file": func(dir string) error {
			return errors.Join(os.Remove(filepath.Join(dir, "v1.37/go.mod")), os.Mkdir(filepath.Join(dir, "v1.37/go.mod"), 0o755))
		},
		"link": func(dir string) error {
			return errors.Join(os.Remove(filepath.Join(dir, "v1.37/go.mod")), os.Symlink("../network/main.go", filepath.Join(dir, "v1.37/go.mod")))
		},
		"killed while writing": func(dir string) error {
			return errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Join(filepath.Dir(dir), filetree.UnfinishedPrefix+"x", "v1.37"), 0o755))
		},
	} {
		dir, err := UnpackSources(archive, cache)
		if err != nil {
			t.Fatal(err)
		}
		if err := damage(dir); err != nil {
			t.Fatal(err)
		}
		// Several processes repair it at the same time.
		var group sync.WaitGroup
		for range 4 {
			group.Go(func() {
				again, err := UnpackSources(archive, cache)
				if err != nil || again != dir || !holdsExactly(dir, sources.Files(archive)) {
					t.Errorf("%s: got %s, %v", name, again, err)
				}
			})
		}
		group.Wait()
		if left, _ := filepath.Glob(filepath.Join(cache, "sources", filetree.UnfinishedPrefix+"*")); len(left) > 0 {
			t.Errorf("%s: left behind %s", name, left)
		}
	}
}

// Another user must be able to read the sources in a shared cache.
func TestUnpackedSourcesAreReadable(t *testing.T) {
	before := syscall.Umask(0o077)
	defer syscall.Umask(before)
	dir, err := UnpackSources(sources.Archive, filepath.Join(t.TempDir(), "cache"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"../..", "..", ".", "podnetwork", "podnetwork/go.mod"} {
		info, err := os.Stat(filepath.Join(dir, path))
		if err != nil || info.Mode().Perm()&0o444 != 0o444 || info.IsDir() && info.Mode().Perm()&0o111 != 0o111 {
			t.Errorf("%s: mode %v, %v", path, info.Mode(), err)
		}
	}
}
