// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"path/filepath"
	"testing"
)

func TestTemporaryFileTarget(t *testing.T) {
	for name, want := range map[string]string{
		".state.json.123": "state.json", ".kubeconfig.4": "kubeconfig", ".kube-apiserver.crt.0012": "kube-apiserver.crt",
		"state.json.123": "", ".state.json": "", ".state.json.": "", ".123": "", "..123": "", ".": "", "": "", ".state.json.12x": "",
	} {
		if got := temporaryFileTarget(name); got != want {
			t.Errorf("%q: target %q, want %q", name, got, want)
		}
	}
}

func TestCommand(t *testing.T) {
	standard, other := t.TempDir(), filepath.Join(t.TempDir(), "other home")
	t.Setenv(HomeVariable, standard)
	if got := Dir(standard).Command("up"); got != "slipway up" {
		t.Errorf("default directory: %s", got)
	}
	if got, want := Dir(other).Command("up"), "slipway up --home '"+other+"'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
