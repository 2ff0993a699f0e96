// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRecordedVersion(t *testing.T) {
	home := newHome(t)
	if got, err := RecordedVersion(string(home)); err != nil || got != "" {
		t.Errorf("new: %q %v", got, err)
	}
	if err := home.WriteSettings(Settings{KubernetesVersion: "v1.36.3"}); err != nil {
		t.Fatal(err)
	}
	if got, err := RecordedVersion(string(home)); err != nil || got != "v1.36.3" {
		t.Errorf("recorded: %q %v", got, err)
	}
	if got, err := RecordedVersion(filepath.Join(t.TempDir(), "none")); err != nil || got != "" {
		t.Errorf("none: %q %v", got, err)
	}
}

func TestSettingsKeepUnknownFields(t *testing.T) {
	home := newHome(t)
	if err := os.WriteFile(home.SettingsPath(), []byte(`{"etcdPort": 5, "ofTheFuture": {"a": [1, 2]}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := home.ReadSettings()
	if err != nil {
		t.Fatal(err)
	}
	s.EtcdPort = 6
	if err := home.WriteSettings(s); err != nil {
		t.Fatal(err)
	}
	if text := content(t, string(home))[home.SettingsPath()]; !strings.Contains(text, "ofTheFuture") || !strings.Contains(text, `"etcdPort": 6`) {
		t.Errorf("now: %s", text)
	}
}
