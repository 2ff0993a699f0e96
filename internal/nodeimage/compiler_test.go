// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Programs with C code are the same in all folders, and do not depend on the user's settings.
func TestCProgramsAreReproducible(t *testing.T) {
	tools := testToolchain(t)
	if err := findCompiler(t.Context()); err != nil {
		t.Skip(err)
	}
	tools.c = true
	var sums []string
	for _, flags := range []string{"", "-O0 -g"} {
		t.Setenv("CGO_CFLAGS", flags)
		t.Setenv("CGO_ENABLED", "0")
		dir := writeTree(t, map[string]string{
			"go.mod": "module example.com/m\n\ngo 1.26.0\n",
			"main.go": "package main\n\n// #cgo pkg-config: libseccomp\n// #include <seccomp.h>\n// static int major(void) { return seccomp_version()->major; }\nimport \"C\"\n\n" +
				"func main() { println(C.major()) }\n",
		})
		if err := tools.build(t.Context(), dir, filepath.Join(dir, "program"), "", nil, []string{"."}); err != nil {
			t.Fatal(err)
		}
		if output, err := (command{program: filepath.Join(dir, "program"), env: []string{"LD_LIBRARY_PATH=/nowhere"}}).run(t.Context()); err != nil {
			t.Errorf("%s: %v", output, err)
		}
		sum, err := fileSum(filepath.Join(dir, "program"))
		if err != nil {
			t.Fatal(err)
		}
		sums = append(sums, sum)
	}
	if sums[0] != sums[1] {
		t.Errorf("two builds differ: %v", sums)
	}
	if versions := compilerVersions(t.Context()); len(versions) < 2 || !strings.Contains(strings.Join(versions, "\n"), "libseccomp") {
		t.Errorf("versions %q", versions)
	}
}

func TestSubstituteForRunc(t *testing.T) {
	t.Setenv(FromEnvironment, FromSource)
	noGo(t)
	var notices []string
	options := Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }}
	source := writeTree(t, map[string]string{"runtime/runc/go.mod": goMod(runcModule + " v1.6.0"), "runtime/runc/go.sum": ""})
	set := binarySet{name: "runtime", parts: []part{runcPart(source, "v1.6.0")}}
	ensure := func() partRecord {
		t.Helper()
		a := newTestAcquisition(t, options)
		if err := a.ensure(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		record, err := a.record(set, "runc")
		if err != nil {
			t.Fatal(err)
		}
		if complete, err := a.hash(newContentHash("test"), set); err != nil || !complete {
			t.Errorf("complete %t, %v", complete, err)
		}
		return record
	}
	if record := ensure(); record.Origin != fromBase || len(record.Files) > 0 {
		t.Errorf("%+v", record)
	}
	if len(notices) != 1 || !strings.Contains(notices[0], "Nodes use the older runc of Debian: obtain runc v1.6.0") {
		t.Errorf("notices %q", notices)
	}

	// A former version is better than Debian's.
	stage := writeTree(t, map[string]string{"runc": "program"})
	dir := filepath.Join(options.CacheDir, "binaries/runtime")
	if err := install(stage, dir, set, "runc", partRecord{Version: "v1.5.0", Origin: fromSource, Files: []string{"runc"}}); err != nil {
		t.Fatal(err)
	}
	if record := ensure(); record.Version != "v1.5.0" {
		t.Errorf("%+v", record)
	}
	if _, err := os.Stat(filepath.Join(dir, "runc")); err != nil {
		t.Error(err)
	}
	if len(notices) != 2 || !strings.Contains(notices[1], "runc v1.5.0") {
		t.Errorf("notices %q", notices)
	}

	// With --from release, nothing else is used.
	options.From = FromRelease
	expectError(t, newTestAcquisition(t, options).ensure(t.Context(), set), "runc")
}
