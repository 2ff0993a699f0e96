// SPDX-License-Identifier: Apache-2.0

package programs

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/slipway-project/slipway/internal/system/shell"
)

// WriteScript writes a shell script that can run at once.
func WriteScript(t testing.TB, path, text string) {
	t.Helper()
	// A process that a parallel test forks now would inherit the open file, and running the script would fail with "text file busy".
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
}

// WithFlags returns a folder with the same binaries, of which one gets further flags.
func WithFlags(t testing.TB, binaries, name string, flags ...string) string {
	t.Helper()
	binaries, err := filepath.Abs(binaries)
	if err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(binaries)
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	for _, entry := range entries {
		if entry.Name() == name {
			continue
		}
		if err := os.Symlink(filepath.Join(binaries, entry.Name()), filepath.Join(folder, entry.Name())); err != nil {
			t.Fatal(err)
		}
	}
	line := "exec " + shell.Quote(filepath.Join(binaries, name)) + ` "$@"`
	for _, flag := range flags {
		line += " " + shell.Quote(flag)
	}
	WriteScript(t, filepath.Join(folder, name), line)
	return folder
}

// BinariesWithoutFsync is Binaries with an etcd that does not wait for the disk, for tests that are not about durability.
func BinariesWithoutFsync(t testing.TB) string {
	t.Helper()
	return WithFlags(t, Binaries(t), "etcd", "--unsafe-no-fsync")
}
