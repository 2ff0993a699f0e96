// SPDX-License-Identifier: Apache-2.0

package releases_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha512"
	"encoding/hex"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

func newServer(t *testing.T, handler http.Handler) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func sha512Of(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha512.Sum512(content)
	return hex.EncodeToString(sum[:])
}

// archiveOf writes a tar.gz archive. Regular files contain their own name.
func archiveOf(t *testing.T, entries ...tar.Header) string {
	t.Helper()
	var buffer bytes.Buffer
	zipped := gzip.NewWriter(&buffer)
	archive := tar.NewWriter(zipped)
	for _, entry := range entries {
		if entry.Typeflag == 0 {
			entry.Typeflag, entry.Size = tar.TypeReg, int64(len(entry.Name))
		}
		if err := archive.WriteHeader(&entry); err != nil {
			t.Fatal(err)
		}
		if entry.Size > 1<<20 {
			break // the size alone matters
		}
		if entry.Typeflag == tar.TypeReg {
			if _, err := archive.Write([]byte(entry.Name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	_ = archive.Close() // fails if the last file is incomplete
	if err := zipped.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "archive.tar.gz")
	if err := os.WriteFile(path, buffer.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestUnpack(t *testing.T) {
	archive := archiveOf(t,
		tar.Header{Name: "bin/", Typeflag: tar.TypeDir},
		tar.Header{Name: "./bin/kubernetes"},
		tar.Header{Name: "bin/kubelet", Typeflag: tar.TypeLink, Linkname: "bin/kubernetes"},
		tar.Header{Name: "bin/kubeadm", Typeflag: tar.TypeLink, Linkname: "./bin/kubelet"},
		tar.Header{Name: "bin/symbolic", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"},
		tar.Header{Name: "bin/outside", Typeflag: tar.TypeLink, Linkname: "../../../../../../etc/passwd"},
		tar.Header{Name: "../above"},
		tar.Header{Name: "bin/etcd"},
	)
	endless := archiveOf(t, tar.Header{Name: "etcd", Typeflag: tar.TypeReg, Size: 1 << 40})
	damaged := archive + ".damaged"
	content, err := os.ReadFile(archive)
	if err == nil {
		err = os.WriteFile(damaged, content[:len(content)/2], 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	plain := filepath.Join(t.TempDir(), "runc.amd64")
	if err := os.WriteFile(plain, []byte("runc"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name, archive string
		files         map[string]string
		want          map[string]string // name -> content
		wrong         string
	}{
		{"programs", archive, map[string]string{"bin/kubernetes": "kubernetes", "bin/etcd": "sub/etcd"}, map[string]string{"kubernetes": "./bin/kubernetes", "sub/etcd": "bin/etcd"}, ""},
		{"hard link to a wanted file", archive, map[string]string{"bin/kubernetes": "a", "bin/kubelet": "b"}, map[string]string{"a": "./bin/kubernetes", "b": "./bin/kubernetes"}, ""},
		{"hard links to a skipped file", archive, map[string]string{"bin/kubeadm": "a"}, map[string]string{"a": "./bin/kubernetes"}, ""},
		{"missing file", archive, map[string]string{"bin/etcd": "etcd", "bin/runc": "runc", "etc": "etc"}, nil, "it lacks bin/runc, etc"},
		{"symbolic link", archive, map[string]string{"bin/etcd": "etcd", "bin/symbolic": "x"}, nil, "bin/symbolic: it is not a regular file"},
		{"hard link to this machine", archive, map[string]string{"bin/outside": "x"}, nil, "it lacks bin/outside"},
		{"folder", archive, map[string]string{"bin": "x"}, nil, "not a regular file"},
		{"name above the directory", archive, map[string]string{"bin/etcd": "../etcd"}, nil, "not a name below"},
		{"truncated archive", damaged, map[string]string{"bin/etcd": "etcd"}, nil, "unexpected EOF"},
		{"endless program", endless, map[string]string{"etcd": "etcd"}, nil, "etcd: it has 1099511627776 bytes; the maximum is"},
		{"plain program", plain, map[string]string{"runc.amd64": "runc"}, map[string]string{"runc": "runc"}, ""},
		{"plain program with another name", plain, map[string]string{"bin/runc": "runc"}, nil, "it lacks bin/runc"},
		{"missing archive", plain + "x", map[string]string{"bin/runc": "runc"}, nil, "no such file"},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			err := releases.Unpack(test.archive, dir, test.files)
			if (err == nil) != (test.wrong == "") || (err != nil && !strings.Contains(err.Error(), test.wrong)) {
				t.Errorf("got %v, want %q", err, test.wrong)
			}
			if found := files(t, dir); len(found) != len(test.want) {
				t.Errorf("got files %q, want %d", found, len(test.want))
			}
			for name, content := range test.want {
				info, err := os.Stat(filepath.Join(dir, name))
				if err != nil || info.Mode().Perm() != 0o755 {
					t.Errorf("%s: mode %v, %v", name, info.Mode(), err)
				}
				if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != content {
					t.Errorf("%s: got %q, %v", name, got, err)
				}
			}
		})
	}
}
