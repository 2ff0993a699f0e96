// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestPackageForWindows(t *testing.T) {
	program, err := os.ReadFile("/proc/self/exe") // the bill of materials needs a Go program
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir("../..")
	b := build{release: release{packages: "1.2.3", date: time.Unix(1e9, 0)}, arch: "amd64", folder: t.TempDir(), programs: []string{"slipway.exe"}}
	if err := os.WriteFile(filepath.Join(b.folder, "slipway.exe"), program, 0o700); err != nil {
		t.Fatal(err)
	}
	packages := t.TempDir()
	if err := b.writeClient("windows", tree{"share/LICENSE": {content: []byte("text")}}, packages); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(packages, "slipway-1.2.3-windows-amd64.zip")
	archive, err := zip.OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	for name, want := range map[string][]byte{"slipway.exe": program, "share/LICENSE": []byte("text")} {
		if got, err := fs.ReadFile(archive, name); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s has %d bytes: %v", name, len(got), err)
		}
	}
	if got := archive.File[0].Modified; !got.Equal(b.date) {
		t.Errorf("the date is %s, so two builds differ", got)
	}
	if bill, err := os.ReadFile(path + ".spdx.json"); !bytes.Contains(bill, []byte("slipway.exe")) {
		t.Errorf("the bill of materials lacks the program: %v", err)
	}
}
