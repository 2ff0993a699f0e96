// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// systemd ignores settings that it does not know, with a warning.
func TestSystemdAcceptsUnit(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	prefix := t.TempDir()
	unit := filepath.Join(prefix, "slipway@alice.service")
	err := errors.Join(os.Mkdir(filepath.Join(prefix, "bin"), 0o755), os.WriteFile(filepath.Join(prefix, "bin", "slipway"), []byte("#!/bin/sh\n"), 0o755),
		os.WriteFile(unit, serviceUnit(prefix).content, 0o644))
	if err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command("systemd-analyze", "verify", "--man=no", unit).CombinedOutput()
	// The output may also have warnings on other units of this machine.
	if err != nil || strings.Contains(string(output), "slipway") {
		t.Errorf("systemd-analyze verify: %v\n%s", err, output)
	}
}

func TestOnlyPurgeDisablesServices(t *testing.T) {
	root := t.TempDir()
	wants := filepath.Join(root, "etc/systemd/system/multi-user.target.wants")
	ours, other := filepath.Join(wants, "slipway@alice.service"), filepath.Join(wants, "docker.service")
	if err := errors.Join(os.MkdirAll(wants, 0o755), os.Symlink("removed", ours), os.Symlink("removed", other)); err != nil {
		t.Fatal(err)
	}
	for _, action := range []string{"upgrade", "remove", "purge"} {
		script := exec.Command("sh", "-c", postRemove, "postrm", action)
		script.Env = append(os.Environ(), "DPKG_ROOT="+root)
		if output, err := script.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", action, err, output)
		}
		_, oursErr := os.Lstat(ours)
		if _, otherErr := os.Lstat(other); otherErr != nil || (oursErr != nil) != (action == "purge") {
			t.Errorf("after %s: Slipway's link: %v; another link: %v", action, oursErr, otherErr)
		}
	}
}
