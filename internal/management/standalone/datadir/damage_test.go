// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestDataDirectoryOfAnotherUser(t *testing.T) {
	home := newHome(t)
	if err := os.WriteFile(home.SettingsPath(), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() != 0 {
		if err := os.Chmod(home.SettingsPath(), 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := asNobody(home.checkAccess); !errors.As(err, new(*DamageError)) || !strings.Contains(err.Error(), "sudo chown -R") ||
		!strings.Contains(err.Error(), string(home)) {
		t.Errorf("got %v", err)
	}
	if err := home.checkAccess(); os.Getuid() == 0 && err != nil {
		t.Errorf("owner has no access: %v", err)
	}
}
