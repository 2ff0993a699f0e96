// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/test/programs"
)

func newHome(t *testing.T) dataDir {
	t.Helper()
	home, err := openDataDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if home, err = home.create(); err != nil {
		t.Fatal(err)
	}
	return home
}

func run(t *testing.T, name string, arguments ...string) {
	t.Helper()
	if output, err := exec.Command(name, arguments...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", name, arguments, err, output)
	}
}

// content returns the content of all files below a directory.
func content(t *testing.T, dir string) map[string]string {
	t.Helper()
	found := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		found[path] = entry.Type().String()
		if entry.Type().IsRegular() {
			text, err := os.ReadFile(path)
			found[path] = string(text)
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// fakeBinaries creates the three binaries as shell scripts with one line each.
func fakeBinaries(t *testing.T, lines map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{etcdName, apiServerName, controllerManagerName} {
		programs.WriteScript(t, filepath.Join(dir, name), lines[name])
	}
	return dir
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}
