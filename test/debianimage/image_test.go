// SPDX-License-Identifier: Apache-2.0

package debianimage

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAptCanReadTheKeyring(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	t.Setenv("TMPDIR", t.TempDir())
	keyring, err := publishKeyring("../..")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(filepath.Dir(keyring))
	for path, needed := keyring, os.FileMode(0o004); path != "/"; path, needed = filepath.Dir(path), 0o001 {
		if info, err := os.Stat(path); err != nil || info.Mode()&needed == 0 || path == keyring && info.Size() == 0 {
			t.Errorf("other users cannot use %s: %+v, %v", path, info, err)
		}
	}
}
