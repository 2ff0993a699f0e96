// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestCompare(t *testing.T) {
	if system := (unix.Statfs_t{}); unix.Statfs(t.TempDir(), &system) != nil || system.Type == unix.TMPFS_MAGIC {
		t.Skip("a comparison on tmpfs finds no wrong file; set TMPDIR to a folder on a disk")
	}
	for script, want := range map[string]Comparison{
		"true":                              {Files: 4, Equal: 4},
		"echo 3 >old/a/rows; touch old/new": {Files: 4, Equal: 3, New: 1},
		"chmod 600 old/a/rows":              {Files: 4, Equal: 4},
		"mv old/a old/c; mv old/b old/a":    {Files: 4, Equal: 1, New: 2},
		"rm -r old/b; mkfifo old/b":         {Files: 4, Equal: 3},
		"echo 3 >copy/a/rows":               {Files: 4, Equal: 3, Wrong: 1, FirstWrong: "./a/rows"},
		"chmod 600 copy/a/rows":             {Files: 4, Equal: 3, Wrong: 1, FirstWrong: "./a/rows"},
		"ln -sf other copy/link":            {Files: 4, Equal: 3, Wrong: 1, FirstWrong: "./link"},
		"rm copy/b/rows; touch old/b/new":   {Files: 3, Equal: 3, New: 1, Wrong: 1, FirstWrong: "./b/rows"},
	} {
		dir := t.TempDir()
		shell := func(script string) {
			if output, err := exec.Command("sh", "-ec", `cd "$0"; `+script, dir).CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", script, err, output)
			}
		}
		shell("mkdir -p old/a old/b; echo 1 >old/a/rows; echo 22 >old/b/rows; touch old/a/empty; ln -s nowhere old/link; cp -a old copy")
		saved := time.Now()
		time.Sleep(20 * time.Millisecond) // the clock of files is coarse
		shell(script)
		if got, err := Compare(t.Context(), dir+"/old", dir+"/copy", saved); got != want || err != nil {
			t.Errorf("%s: got %+v, %v; want %+v", script, got, err, want)
		}
	}
}
