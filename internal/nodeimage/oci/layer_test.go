// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/test/buildtest"
)

func TestWriteLayer(t *testing.T) {
	build := func() string {
		dir := buildtest.WriteTree(t, map[string]string{"tree/usr/bin/program": "code", "tree/etc/file": "text"})
		tree := filepath.Join(dir, "tree")
		for _, step := range []error{
			os.Chmod(filepath.Join(tree, "usr/bin/program"), 0o755),
			// The later name in sorted order is the link, regardless of which file was created first.
			os.MkdirAll(filepath.Join(tree, "snapshots"), 0o755),
			os.Link(filepath.Join(tree, "usr/bin/program"), filepath.Join(tree, "snapshots/program")),
			os.Symlink("program", filepath.Join(tree, "usr/bin/alias")),
			os.Mkdir(filepath.Join(tree, "tmp"), 0o777),
			os.Chmod(filepath.Join(tree, "tmp"), 0o777|os.ModeSticky),
			os.Chtimes(filepath.Join(tree, "etc/file"), time.Now(), time.Now()),
		} {
			if step != nil {
				t.Fatal(step)
			}
		}
		return dir
	}
	first, second := build(), build()
	if digest, again := digestOf(t, first), digestOf(t, second); digest != again {
		t.Errorf("the same tree has the digests %s and %s", digest, again)
	}
	want := []string{
		`5 etc/ 755 "" ""`,
		`0 etc/file 644 "" "text"`,
		`5 snapshots/ 755 "" ""`,
		`0 snapshots/program 755 "" "code"`,
		`5 tmp/ 1777 "" ""`,
		`5 usr/ 755 "" ""`,
		`5 usr/bin/ 755 "" ""`,
		`2 usr/bin/alias 777 "program" ""`,
		`1 usr/bin/program 755 "snapshots/program" ""`,
	}
	if diff := cmp.Diff(want, buildtest.ListTar(t, filepath.Join(first, "tree.tar"))); diff != "" {
		t.Error(diff)
	}
}

// TestLayerOwners builds one tree as two users.
func TestLayerOwners(t *testing.T) {
	dir := buildtest.WriteTree(t, map[string]string{"tree/usr/bin/program": "code"})
	tree := filepath.Join(dir, "tree")
	if err := os.Link(filepath.Join(tree, "usr/bin/program"), filepath.Join(tree, "usr/bin/second")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("program", filepath.Join(tree, "usr/bin/alias")); err != nil {
		t.Fatal(err)
	}
	user := os.Geteuid()
	digests := map[string]bool{}
	for _, uid := range []int{user, 1000} {
		if uid != user && user != 0 {
			continue // only root can change owners
		}
		if err := filepath.WalkDir(tree, func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Lchown(path, uid, -1))
		}); err != nil {
			t.Fatal(err)
		}
		digests[digestOf(t, dir)] = true
		for _, header := range headersIn(t, tree+".tar") {
			if header.Uid != 0 || header.Gid != 0 {
				t.Errorf("%s of user %d belongs to %d:%d", header.Name, uid, header.Uid, header.Gid)
			}
		}
	}
	if len(digests) != 1 {
		t.Errorf("the digest depends on the builder: %v", digests)
	}
}

func headersIn(t *testing.T, path string) []*tar.Header {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var headers []*tar.Header
	for archive := tar.NewReader(file); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return headers
		}
		if err != nil {
			t.Fatal(err)
		}
		headers = append(headers, header)
	}
}

func digestOf(t *testing.T, dir string) string {
	t.Helper()
	layer, err := readLayer(filepath.Join(dir, "tree"))
	if err != nil {
		t.Fatal(err)
	}
	sum, _ := layer.DiffID()
	return sum.String()
}
