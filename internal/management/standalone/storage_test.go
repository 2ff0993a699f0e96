// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWriteFile(t *testing.T) {
	home := newHome(t)
	for _, content := range []string{"long content", "short"} {
		if err := writeFile(home.path("file"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(home.path("file"))
		if err != nil || string(got) != content {
			t.Errorf("read %q, %v", got, err)
		}
	}
	if err := writeFile(home.path("none", "file"), nil, 0o600); err == nil {
		t.Error("wrote to a missing directory")
	}
	left, _ := filepath.Glob(home.path(".*"))
	if len(left) != 0 {
		t.Errorf("remaining temporary files: %v", left)
	}
}

func TestSettingsAndFreeSpace(t *testing.T) {
	home := newHome(t)
	if s, err := home.readSettings(); err != nil || !cmp.Equal(s, settings{}) {
		t.Errorf("first: %+v %v", s, err)
	}
	want := settings{ListenAddress: "127.0.0.1", APIServerPort: 1, EtcdPort: 2, KubernetesVersion: "v1.37.1"}
	if err := home.writeSettings(want); err != nil {
		t.Fatal(err)
	}
	if got, err := home.readSettings(); err != nil || !cmp.Equal(got, want) {
		t.Errorf("read %+v %v", got, err)
	}
	if err := os.WriteFile(home.settingsPath(), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := home.readSettings(); err == nil || !strings.Contains(err.Error(), home.settingsPath()) {
		t.Errorf("invalid settings: %v", err)
	}
	if err := home.checkFreeSpace(1); err != nil {
		t.Error(err)
	}
	if err := home.checkFreeSpace(math.MaxUint64); err == nil || !strings.Contains(err.Error(), HomeVariable) {
		t.Errorf("no space: %v", err)
	}
	if err := explainWriteError(fmt.Errorf("write x: %w", syscall.ENOSPC)); !strings.Contains(err.Error(), "free some space") {
		t.Error(err)
	}
}
