// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"bytes"
	"flag"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"
)

var update = flag.Bool("update", false, "write the archive")

// pack returns the archive of the modules below dir and of the folders of other module files. It depends only on the names and the text of
// source files.
func pack(t *testing.T, dir string, others ...string) []byte {
	t.Helper()
	modules, err := filepath.Glob(filepath.Join(dir, "*", "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	archive := &txtar.Archive{Comment: []byte("Generated from the modules in nodeimage by make gen. Do not edit.\n\n")}
	for _, module := range append(modules, others...) {
		err := filepath.WalkDir(filepath.Dir(module), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || !IsSource(path) {
				return err
			}
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			name, err := filepath.Rel(filepath.Dir(filepath.Dir(module)), path)
			archive.Files = append(archive.Files, txtar.File{Name: filepath.ToSlash(name), Data: Normalize(data)})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	slices.SortFunc(archive.Files, func(a, b txtar.File) int { return strings.Compare(a.Name, b.Name) })
	packed := txtar.Format(archive)
	if diff := cmp.Diff(archive.Files, txtar.Parse(packed).Files); diff != "" {
		t.Fatalf("the archive format cannot hold a file, which may lack the last end of line: %s", diff)
	}
	return packed
}

// TestArchive compares the archive in the program with the modules.
func TestArchive(t *testing.T) {
	packed := pack(t, "..", "../../nodeagent/alone.mod", "../../podnetwork/go.mod")
	if *update {
		if err := os.WriteFile("sources.txtar", packed, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if bytes.Equal(packed, Archive) {
		return
	}
	want, got := Files(packed), Files(Archive)
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !bytes.Equal(want[name], got[name]) {
			t.Errorf("%s has changed", name)
		}
		delete(got, name)
	}
	t.Errorf("sources.txtar is out of date (files that are gone: %q); run make gen", slices.Sorted(maps.Keys(got)))
}

func TestSourcesDoNotDependOnCheckout(t *testing.T) {
	files := map[string]string{"m/go.mod": "module m\n\ngo 1.26\n", "m/a/main.go": "package main\n"}
	want := pack(t, writeTree(t, files))
	for name, text := range files {
		files[name] = strings.ReplaceAll(text, "\n", "\r\n")
	}
	files["m/a/main_test.go"], files["m/a/a"], files["m/.gitignore"], files["other/main.go"] = "package main\n", "\x7fELF", "a\n", "package other\n"
	if diff := cmp.Diff(string(want), string(pack(t, writeTree(t, files)))); diff != "" {
		t.Error(diff)
	}
}

// writeTree writes files to a new directory. files maps paths to contents.
func writeTree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for path, content := range files {
		target := filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(target, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
