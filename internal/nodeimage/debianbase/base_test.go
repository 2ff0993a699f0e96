// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"archive/tar"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/test/buildtest"
	"github.com/slipway-project/slipway/test/long"
)

// exportOf returns a tree with the given files. Names that end with a slash are directories; contents
// that begin with "-> " are symbolic links, and with "= " hard links.
func exportOf(t *testing.T, entries ...[2]string) *exportedTree {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "export.tar"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	archive := tar.NewWriter(file)
	for _, entry := range entries {
		header := tar.Header{Typeflag: tar.TypeReg, Name: entry[0], Mode: 0o100644, Uid: 7, Size: int64(len(entry[1]))}
		if strings.HasSuffix(entry[0], "/") {
			header.Typeflag, header.Mode = tar.TypeDir, 0o755
		}
		for prefix, kind := range map[string]byte{"-> ": tar.TypeSymlink, "= ": tar.TypeLink} {
			if target, found := strings.CutPrefix(entry[1], prefix); found {
				header.Typeflag, header.Linkname, header.Size = kind, target, 0
			}
		}
		if err := archive.WriteHeader(&header); err != nil {
			t.Fatal(err)
		}
		if header.Size > 0 {
			if _, err := archive.Write([]byte(entry[1])); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	tree, err := readExport(file)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// TestExportedTree verifies that layers do not depend on the order of an export, and that links survive
// when their targets are moved or removed.
func TestExportedTree(t *testing.T) {
	tree := exportOf(t,
		[2]string{"usr/", ""}, [2]string{"usr/z", "shared"}, [2]string{"usr/a", "= usr/z"}, [2]string{"usr/b", "= usr/z"},
		[2]string{"usr-local", "x"}, [2]string{"old/", ""}, [2]string{"old/f", "moved"}, [2]string{"./gone/", ""}, [2]string{"gone/f", ""},
		[2]string{"link", "-> usr/z"})
	tree.remove("usr/z")
	tree.remove("gone")
	tree.move("old", "usr/new")
	path := filepath.Join(t.TempDir(), "layer.tar")
	if err := tree.write(path); err != nil {
		t.Fatal(err)
	}
	want := []string{
		`2 link 644 "usr/z" ""`, `5 usr/ 755 "" ""`, `0 usr/a 644 "" "shared"`, `1 usr/b 644 "usr/a" ""`,
		`5 usr/new/ 755 "" ""`, `0 usr/new/f 644 "" "moved"`, `0 usr-local 644 "" "x"`,
	}
	if diff := cmp.Diff(want, buildtest.ListTar(t, path)); diff != "" {
		t.Error(diff)
	}
}

func TestStripRemovesMirrors(t *testing.T) {
	tree := exportOf(t,
		[2]string{"etc/apt/sources.list", "deb http://mirror.example bookworm main\n"},
		[2]string{"etc/apt/sources.list.d/", ""}, [2]string{"etc/apt/sources.list.d/x.list", "deb http://mirror.example bookworm main\n"},
		[2]string{"etc/apt/apt.conf.d/01autoremove", "kept"}, [2]string{"etc/systemd/system/x.wants/a", ""},
		[2]string{"usr/share/doc/a/copyright", "kept"}, [2]string{"usr/share/doc/a/changelog", ""}, [2]string{"usr/share/doc/b", "-> a"},
		[2]string{"var/lib/dpkg/", ""}, [2]string{"var/lib/dpkg/status", "kept"}, [2]string{"var/lib/apt/lists/mirror.example_", ""},
		[2]string{"var/log/bootstrap.log", "http://mirror.example"}, [2]string{".dockerenv", ""}, [2]string{"dev/", ""}, [2]string{"dev/console", ""},
		[2]string{"slipway/", ""}, [2]string{"slipway/log", "x"})
	tree.strip()
	var left []string
	for name := range tree.files {
		if !strings.HasPrefix(name, "etc/systemd/system/") {
			left = append(left, name)
		}
	}
	slices.Sort(left)
	want := []string{
		"dev", "etc/apt/apt.conf.d/01autoremove", "etc/machine-id", "usr/lib/sysimage", "usr/lib/sysimage/dpkg", "usr/lib/sysimage/dpkg/status",
		"usr/share/doc/a/copyright", "usr/share/doc/b", "var/lib/dpkg",
	}
	if diff := cmp.Diff(want, left); diff != "" {
		t.Error(diff)
	}
	if link := tree.files["etc/systemd/system/getty.target"].header.Linkname; link != "/dev/null" {
		t.Errorf("getty.target is a link to %q", link)
	}
}

// TestInstallBaseInDocker installs the base as the current user, with access to the engine only.
func TestInstallBaseInDocker(t *testing.T) {
	long.Case(t)
	if os.Getenv(buildtest.DockerVariable) == "" {
		t.Skipf("needs a container engine and Debian's mirrors: set %s=1", buildtest.DockerVariable)
	}
	// No program of the host takes part. Its apt may know the proxy for the mirror.
	path := t.TempDir()
	if program, err := exec.LookPath("apt-config"); err == nil {
		_ = os.Symlink(program, filepath.Join(path, "apt-config"))
	}
	t.Setenv("PATH", path)
	cache := t.TempDir()
	// Downloaded packages are valid for all bases.
	if kept, err := (buildenv.Options{}).Cache(); err == nil {
		_ = os.Symlink(filepath.Join(kept, "debs"), filepath.Join(cache, "debs"))
	}
	b, err := Ensure(t.Context(), buildenv.Options{Notice: func(text string) { t.Log(text) }}, cache)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(b.RootFS())
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	tree, err := readExport(file)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]tar.Header{
		"etc/shadow":                   {Uid: 0, Gid: 42, Mode: 0o640},
		"usr/bin/mount":                {Mode: 0o4755},
		"usr/lib/systemd/systemd":      {Mode: 0o755},
		"usr/lib/sysimage/dpkg/status": {Mode: 0o644},
		"var/mail":                     {Gid: 8, Mode: 0o2775},
	} {
		if got := tree.files[path].header; got.Uid != want.Uid || got.Gid != want.Gid || got.Mode != want.Mode {
			t.Errorf("%s: owner %d:%d, mode %o; want %d:%d, %o", path, got.Uid, got.Gid, got.Mode, want.Uid, want.Gid, want.Mode)
		}
	}
	node, loadBalancer, err := b.Packages()
	if err != nil || len(node) < 100 || !slices.ContainsFunc(loadBalancer, func(p Package) bool { return p.Name == LoadBalancerPackage }) {
		t.Errorf("%d packages on nodes; load balancer: %v; %v", len(node), loadBalancer, err)
	}
}
