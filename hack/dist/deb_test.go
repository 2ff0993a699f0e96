// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// writeTestPackage writes a package with files in a new folder, whose times and rights differ each time.
func writeTestPackage(t *testing.T, mode os.FileMode) string {
	t.Helper()
	folder := t.TempDir()
	if err := os.MkdirAll(filepath.Join(folder, "lib", "parts"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"lib/parts/etcd": "program", "lib/a": "odd"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), mode); err != nil {
			t.Fatal(err)
		}
	}
	files := tree{"usr/share/doc/test/copyright": {content: []byte("text\n")}}
	if err := files.addFolder("usr", folder); err != nil {
		t.Fatal(err)
	}
	p := debianPackage{
		fields:      []string{"Package: test", "Version: 1.0", "Architecture: all", "Maintainer: Test <test@example.com>"},
		description: "test\n More text.", scripts: map[string]string{"postinst": "#!/bin/sh\ntrue\n"}, files: files, date: time.Unix(1e9, 0),
	}
	to, err := os.Create(filepath.Join(folder, "test.deb"))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.write(to); err != nil {
		t.Fatal(err)
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	return to.Name()
}

func TestDebianPackage(t *testing.T) {
	path := writeTestPackage(t, 0o755)
	first, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	second, err := os.ReadFile(writeTestPackage(t, 0o700))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(first, second) {
		t.Error("two packages of the same files differ")
	}
	if _, err := exec.LookPath("dpkg-deb"); err != nil {
		t.Skip("dpkg-deb is not installed")
	}
	run := func(program string, arguments ...string) string {
		t.Helper()
		command := exec.Command(program, arguments...)
		command.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C")
		text, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, text)
		}
		return string(text)
	}
	if got, want := run("dpkg-deb", "--field", path), `Package: test
Version: 1.0
Architecture: all
Maintainer: Test <test@example.com>
Installed-Size: 9
Description: test
 More text.
`; got != want {
		t.Errorf("control file:\n%s\nwant:\n%s", got, want)
	}
	var contents []string
	for line := range strings.Lines(run("dpkg-deb", "--contents", path)) {
		contents = append(contents, strings.Join(strings.Fields(line), " "))
	}
	if got, want := strings.Join(contents, "\n"), `drwxr-xr-x root/root 0 2001-09-09 01:46 ./
drwxr-xr-x root/root 0 2001-09-09 01:46 ./usr/
drwxr-xr-x root/root 0 2001-09-09 01:46 ./usr/lib/
drwxr-xr-x root/root 0 2001-09-09 01:46 ./usr/lib/parts/
drwxr-xr-x root/root 0 2001-09-09 01:46 ./usr/share/
drwxr-xr-x root/root 0 2001-09-09 01:46 ./usr/share/doc/
drwxr-xr-x root/root 0 2001-09-09 01:46 ./usr/share/doc/test/
-rwxr-xr-x root/root 3 2001-09-09 01:46 ./usr/lib/a
-rwxr-xr-x root/root 7 2001-09-09 01:46 ./usr/lib/parts/etcd
-rw-r--r-- root/root 5 2001-09-09 01:46 ./usr/share/doc/test/copyright`; got != want {
		t.Errorf("contents:\n%s\nwant:\n%s", got, want)
	}
	unpacked := t.TempDir()
	run("dpkg-deb", "--raw-extract", path, unpacked)
	check := exec.Command("md5sum", "--check", "--strict", "DEBIAN/md5sums")
	check.Dir = unpacked
	if text, err := check.CombinedOutput(); err != nil {
		t.Errorf("the checksums are wrong: %v\n%s", err, text)
	}
}
