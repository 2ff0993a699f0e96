// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

const nobody = 65534

// asNobody runs a function as an unprivileged user if the test runs as root.
func asNobody(do func() error) error {
	if os.Getuid() != 0 {
		return do()
	}
	failure := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, nobody, nobody, nobody); errno != 0 {
			failure <- errno
			return
		}
		failure <- do()
	}()
	return <-failure
}

// A start replaces keys and never writes to them, so read-only keys are fine.
func TestReadOnlyKeysAreAccepted(t *testing.T) {
	home := newHome(t)
	for _, path := range []string{home.EncryptionPath(), home.KeyPath("ca")} {
		if err := os.WriteFile(path, nil, 0o400); err != nil {
			t.Fatal(err)
		}
	}
	if os.Getuid() == 0 {
		run(t, "chown", "-R", "65534", string(home))
		if err := os.Chmod(filepath.Dir(string(home)), 0o755); err != nil { // the folder of the test
			t.Fatal(err)
		}
	}
	if err := asNobody(home.checkAccess); err != nil {
		t.Error(err)
	}
}
