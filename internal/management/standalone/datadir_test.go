// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"path/filepath"
	"strings"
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

func TestTemporaryFilesAreRemoved(t *testing.T) {
	home := newHome(t)
	var temporary []string
	for _, path := range append(ownPaths(home), home.keyPath(etcdFile), home.certificatePath(etcdFile), home.path("pki", controllerManagerFile+".kubeconfig")) {
		file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*") // like writeFile
		if err != nil {
			t.Fatal(err)
		}
		_ = file.Close()
		temporary = append(temporary, file.Name())
	}
	others := []string{home.path(".thesis.txt.1"), home.path(".profile"), home.statePath()}
	for _, other := range others {
		if err := os.WriteFile(other, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	broken := fakeBinaries(t, map[string]string{apiServerName: "exit 1"})
	if _, err := Start(t.Context(), Options{Home: string(home), BinariesDir: broken}); err == nil {
		t.Fatal("start succeeded")
	}
	for _, path := range temporary {
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s still exists", path)
		}
	}
	for _, path := range others {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
}

func ownPaths(home dataDir) []string {
	var paths []string
	for _, name := range replacedFiles {
		paths = append(paths, home.path(name))
	}
	return paths
}

func TestDirectoryWithForeignFilesIsRejected(t *testing.T) {
	foreign := t.TempDir()
	if err := os.WriteFile(filepath.Join(foreign, "thesis.txt"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(foreign, 0o755); err != nil {
		t.Fatal(err)
	}
	_, created := dataDir(foreign).create()
	_, asked := RecordedVersion(foreign)
	_, detached := Detach(t.Context(), Options{Home: foreign}, nil)
	for name, err := range map[string]error{"create": created, "recorded version": asked, "detach": detached} {
		if err == nil || !strings.Contains(err.Error(), foreign) || !strings.Contains(err.Error(), "thesis.txt") || !strings.Contains(err.Error(), HomeVariable) {
			t.Errorf("%s: %v", name, err)
		}
	}
	info, err := os.Stat(foreign)
	if err != nil || info.Mode().Perm() != 0o755 {
		t.Errorf("mode after the error: %v %v", info.Mode(), err)
	}
	if entries, err := os.ReadDir(foreign); err != nil || len(entries) != 1 {
		t.Errorf("files after the error: %v %v", entries, err)
	}
	// A remaining temporary file of a deleted data directory is acceptable.
	cleaned := t.TempDir()
	if err := os.WriteFile(filepath.Join(cleaned, ".state.json.4711"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := dataDir(cleaned).create(); err != nil {
		t.Error(err)
	}
	for name, own := range map[string]string{"empty": "", "new file system": "lost+found", "interrupted": "etcd", "with settings": "settings.json", "locked": "lock"} {
		home := t.TempDir()
		if own != "" {
			if err := os.WriteFile(filepath.Join(home, "other"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			if own == "lost+found" {
				home = t.TempDir()
			}
			if err := os.Mkdir(filepath.Join(home, own), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := dataDir(home).create(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCommand(t *testing.T) {
	standard, other := t.TempDir(), filepath.Join(t.TempDir(), "other home")
	t.Setenv(HomeVariable, standard)
	if got := dataDir(standard).command("up"); got != "slipway up" {
		t.Errorf("default directory: %s", got)
	}
	if got, want := dataDir(other).command("up"), "slipway up --home '"+other+"'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
