// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/homes"
)

func TestTemporaryFilesAreRemoved(t *testing.T) {
	home := homes.New(t)
	var temporary []string
	for _, path := range append(ownPaths(home), home.KeyPath(pki.EtcdFile), home.CertificatePath(pki.EtcdFile),
		home.Path("pki", pki.ControllerManagerFile+".kubeconfig")) {
		file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*") // like WriteFile
		if err != nil {
			t.Fatal(err)
		}
		_ = file.Close()
		temporary = append(temporary, file.Name())
	}
	others := []string{home.Path(".thesis.txt.1"), home.Path(".profile"), home.StatePath()}
	for _, other := range others {
		if err := os.WriteFile(other, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	broken := fakeBinaries(t, map[string]string{supervisor.APIServerName: "exit 1"})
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

func ownPaths(home datadir.Dir) []string {
	var paths []string
	for _, name := range datadir.ReplacedFiles {
		paths = append(paths, home.Path(name))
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
	_, created := datadir.Dir(foreign).Create()
	_, asked := datadir.RecordedVersion(foreign)
	_, detached := Detach(t.Context(), Options{Home: foreign}, nil)
	for name, err := range map[string]error{"create": created, "recorded version": asked, "detach": detached} {
		if err == nil || !strings.Contains(err.Error(), foreign) || !strings.Contains(err.Error(), "thesis.txt") ||
			!strings.Contains(err.Error(), datadir.HomeVariable) {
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
	if _, err := datadir.Dir(cleaned).Create(); err != nil {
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
		if _, err := datadir.Dir(home).Create(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
