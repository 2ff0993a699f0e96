// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/test/buildtest"
)

// Programs with C code are the same in all folders, and do not depend on the user's settings.
func TestCProgramsAreReproducible(t *testing.T) {
	tools := testToolchain(t)
	if err := FindCompiler(t.Context()); err != nil {
		t.Skip(err)
	}
	tools.c = true
	var sums []string
	for _, flags := range []string{"", "-O0 -g"} {
		t.Setenv("CGO_CFLAGS", flags)
		t.Setenv("CGO_ENABLED", "0")
		dir := buildtest.WriteTree(t, map[string]string{
			"go.mod": "module example.com/m\n\ngo 1.26.0\n",
			"main.go": "package main\n\n// #cgo pkg-config: libseccomp\n// #include <seccomp.h>\n// static int major(void) { return seccomp_version()->major; " +
				"}\nimport \"C\"\n\n" +
				"func main() { println(C.major()) }\n",
		})
		if err := tools.Build(t.Context(), dir, filepath.Join(dir, "program"), "", nil, []string{"."}); err != nil {
			t.Fatal(err)
		}
		if output, err := (Command{Program: filepath.Join(dir, "program"), Env: []string{"LD_LIBRARY_PATH=/nowhere"}}).Run(t.Context()); err != nil {
			t.Errorf("%s: %v", output, err)
		}
		sum, err := filetree.Sum(filepath.Join(dir, "program"))
		if err != nil {
			t.Fatal(err)
		}
		sums = append(sums, sum)
	}
	if sums[0] != sums[1] {
		t.Errorf("two builds differ: %v", sums)
	}
	if versions := CompilerVersions(t.Context()); len(versions) < 2 || !strings.Contains(strings.Join(versions, "\n"), "libseccomp") {
		t.Errorf("versions %q", versions)
	}
}
