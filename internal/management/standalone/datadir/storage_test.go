// SPDX-License-Identifier: Apache-2.0

package datadir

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
		if err := WriteFile(home.Path("file"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(home.Path("file"))
		if err != nil || string(got) != content {
			t.Errorf("read %q, %v", got, err)
		}
	}
	if err := WriteFile(home.Path("none", "file"), nil, 0o600); err == nil {
		t.Error("wrote to a missing directory")
	}
	left, _ := filepath.Glob(home.Path(".*"))
	if len(left) != 0 {
		t.Errorf("remaining temporary files: %v", left)
	}
}

func TestSettingsAndFreeSpace(t *testing.T) {
	home := newHome(t)
	if s, err := home.ReadSettings(); err != nil || !cmp.Equal(s, Settings{}) {
		t.Errorf("first: %+v %v", s, err)
	}
	want := Settings{ListenAddress: "127.0.0.1", APIServerPort: 1, EtcdPort: 2, KubernetesVersion: "v1.37.1"}
	if err := home.WriteSettings(want); err != nil {
		t.Fatal(err)
	}
	if got, err := home.ReadSettings(); err != nil || !cmp.Equal(got, want) {
		t.Errorf("read %+v %v", got, err)
	}
	if err := os.WriteFile(home.SettingsPath(), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := home.ReadSettings(); err == nil || !strings.Contains(err.Error(), home.SettingsPath()) {
		t.Errorf("invalid settings: %v", err)
	}
	if err := home.CheckFreeSpace(1); err != nil {
		t.Error(err)
	}
	if err := home.CheckFreeSpace(math.MaxUint64); err == nil || !strings.Contains(err.Error(), HomeVariable) {
		t.Errorf("no space: %v", err)
	}
	if err := ExplainWriteError(fmt.Errorf("write x: %w", syscall.ENOSPC)); !strings.Contains(err.Error(), "free some space") {
		t.Error(err)
	}
}
