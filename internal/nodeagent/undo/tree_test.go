// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func FuzzParseMounts(f *testing.F) {
	f.Add("/var/lib/kubelet/a b\\040\n")
	f.Fuzz(func(t *testing.T, point string) {
		parseMounts(point)
		escaped := strings.NewReplacer(`\`, `\134`, " ", `\040`, "\t", `\011`, "\n", `\012`).Replace(point)
		if got := parseMounts(strings.Repeat(fmt.Sprintf("1 0 0:1 / %s rw - tmpfs tmpfs rw\n", escaped), 2)); got[point] != 2 {
			t.Errorf("%q is read as %v", point, got)
		}
	})
}

func TestResolve(t *testing.T) {
	tree := Tree{Root: t.TempDir()}
	for path, target := range map[string]string{"/var/run": "../run", "/run/a": "/data/a", "/loop": "/loop"} {
		if err := tree.Link(path, target); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]string{"/var/run/a/b": "/data/a/b", "/var/run/x": "/run/x", "/loop/x": "/loop/x", "/../x": "/x"} {
		if got := tree.Resolve(path); got != want {
			t.Errorf("%s leads to %s; want %s", path, got, want)
		}
	}
}

func TestRemoveAllStopsAtMountPoint(t *testing.T) {
	tree := Tree{Root: t.TempDir()}
	if err := tree.Write("/pods/volume/data", "precious"); err != nil {
		t.Fatal(err)
	}
	err := tree.RemoveAll("/pods", Mounts{"/pods/volume": 1})
	if _, statErr := os.Stat(tree.At("/pods/volume/data")); err == nil || statErr != nil {
		t.Errorf("RemoveAll returned %v; the volume's file: %v", err, statErr)
	}
}
