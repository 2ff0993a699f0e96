// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A kept program of other sources would make every test pass.
func TestLinkOnce(t *testing.T) {
	s := newSandbox(t, []string{"hack/link-once"})
	s.write("go.mod", "module m\n")
	s.write("a_test.go", `package a; import "m/b"; func init() { println("value", b.Value()) }`)
	s.write("stubs/df", "#!/bin/sh\necho; echo disk 0 0 999999999")
	cache, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	run := func(value string, flags ...string) os.FileInfo {
		s.write("b/b.go", "package b\n//go:noinline\nfunc Value() int { return "+value+" }")
		test := exec.Command("go", "test", "-vet=off", "-toolexec="+filepath.Join(s.folder, "hack/link-once"))
		test.Args = append(test.Args, flags...)
		test.Dir = s.folder
		test.Env = append(test.Environ(), "GOWORK=off", "XDG_CACHE_HOME="+s.folder, "GOCACHE="+strings.TrimSpace(string(cache)),
			"PATH="+s.folder+"/stubs:"+os.Getenv("PATH"))
		output, err := test.CombinedOutput()
		kept, _ := filepath.Glob(s.folder + "/slipway-tests/programs/m.test/*")
		if err != nil || !strings.Contains(string(output), "value "+value) || len(kept) != 1 {
			t.Fatalf("want value %s and one program; got %v, %v:\n%s", value, kept, err, output)
		}
		info, err := os.Stat(kept[0])
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	if first, second := run("1"), run("1"); !first.ModTime().Equal(second.ModTime()) {
		t.Error("the same program was linked again")
	}
	// With a package as an argument, Go caches the result.
	run("1", "-v", ".")
	run("2")
	run("2", "-v", ".")
}
