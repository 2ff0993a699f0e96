// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func newHome(t *testing.T) Dir {
	t.Helper()
	home, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if home, err = home.Create(); err != nil {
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
