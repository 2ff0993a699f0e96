// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

func TestCopyProgramsIncludesLibraries(t *testing.T) {
	if _, err := os.Stat("/usr/lib/x86_64-linux-gnu/libc.so.6"); err != nil {
		t.Skip("needs a Debian-like file system: ", err)
	}
	dir := t.TempDir()
	if err := copyPrograms("/", dir, []string{"usr/bin/env"}, nil); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"usr/bin/env", "usr/lib/x86_64-linux-gnu/libc.so.6", "lib64/ld-linux-x86-64.so.2"} {
		if info, err := os.Stat(filepath.Join(dir, path)); err != nil || !info.Mode().IsRegular() {
			t.Errorf("%s: %v", path, err)
		}
	}
	if os.Geteuid() == 0 {
		if _, err := (gobuild.Command{Program: "chroot", Args: []string{dir, "/usr/bin/env"}}).Run(t.Context()); err != nil {
			t.Errorf("the copy does not run: %v", err)
		}
	}
	if err := copyPrograms("/", t.TempDir(), []string{"usr/bin/no-such-program"}, nil); err == nil {
		t.Error("no error for a missing program")
	}
}
