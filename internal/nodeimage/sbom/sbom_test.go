// SPDX-License-Identifier: Apache-2.0

package sbom

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/test/buildtest"
)

// buildProgram compiles a program with a module in it.
func buildProgram(t *testing.T) string {
	t.Helper()
	tools := testToolchain(t)
	sums, err := os.ReadFile("../../../go.sum")
	if err != nil {
		t.Fatal(err)
	}
	dir := buildtest.WriteTree(t, map[string]string{
		"go.mod":  "module example.com/m\n\ngo 1.26.0\n\nrequire github.com/google/go-cmp v0.7.0\n",
		"go.sum":  string(sums),
		"main.go": "package main\n\nimport \"github.com/google/go-cmp/cmp\"\n\nfunc main() { println(cmp.Equal(1, 2)) }\n",
	})
	program := filepath.Join(dir, "program")
	if err := tools.Build(t.Context(), dir, program, "", nil, []string{"."}); err != nil {
		t.Fatal(err)
	}
	// Linking again gives the same bytes.
	first, err := filetree.Sum(program)
	if err != nil {
		t.Fatal(err)
	}
	if err := tools.Build(t.Context(), dir, program, "", nil, []string{"."}); err != nil {
		t.Fatal(err)
	}
	if second, err := filetree.Sum(program); err != nil || second != first {
		t.Errorf("two builds differ: %s, %s, %v", first, second, err)
	}
	return program
}

func TestSBOM(t *testing.T) {
	program := buildProgram(t)
	debian := []debianbase.Package{
		{Name: "runc", Version: "1.1.5+ds1-1+deb12u1", Architecture: "amd64"},
		{Name: "libc6", Version: "2.36-9", Architecture: "amd64"},
	}
	build := func() []byte {
		bill, err := Encode("slipway/node:v1.37.1", "abc", time.Unix(0, 0),
			[]Program{{Path: program, Version: "v1.2.3", URL: "https://dl.k8s.io/v1/program.tar.gz", Checksum: "sha512:0f"}}, debian)
		if err != nil {
			t.Fatal(err)
		}
		return bill
	}
	bill := build()
	if !bytes.Equal(bill, build()) {
		t.Error("the bills of materials of one image differ")
	}
	packages := checkSBOM(t, bill)
	locators, archives := map[string]bool{}, 0
	for _, p := range packages {
		if p.DownloadLocation == "https://dl.k8s.io/v1/program.tar.gz" && cmp.Equal(p.Checksums, []spdxChecksum{{"SHA512", "0f"}}) {
			archives++
		}
		for _, reference := range p.References {
			locators[reference.Locator] = true
		}
	}
	if archives != 1 {
		t.Errorf("%d entries of the release file", archives)
	}
	for _, locator := range []string{
		"pkg:deb/debian/runc@1.1.5+ds1-1+deb12u1?arch=amd64&distro=bookworm",
		"pkg:golang/github.com/google/go-cmp@v0.7.0",
	} {
		if !locators[locator] {
			t.Errorf("no %s in %v", locator, locators)
		}
	}

	// Two programs with the same file name are two entries, and share their modules.
	bill, err := ForPackage(PackagedFile{
		Name: "slipway_1.0.0_amd64.deb", Version: "1.0.0", SHA256: strings.Repeat("a", 64),
		Programs: map[string]string{"usr/lib/slipway/a/etcd": program, "usr/lib/slipway/b/etcd": program},
	}, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]int{}
	for _, p := range checkSBOM(t, bill) {
		names[p.Name]++
	}
	for _, name := range []string{"slipway_1.0.0_amd64.deb", "usr/lib/slipway/a/etcd", "usr/lib/slipway/b/etcd", "github.com/google/go-cmp"} {
		if names[name] != 1 {
			t.Errorf("%d entries of %s", names[name], name)
		}
	}
}

// checkSBOM checks the form of a bill of materials and returns its packages by ID.
func checkSBOM(t *testing.T, bill []byte) map[string]Package {
	t.Helper()
	var document spdxDocument
	if err := json.Unmarshal(bill, &document); err != nil {
		t.Fatal(err)
	}
	if document.Version != "SPDX-2.3" || document.Creation.Created != "1970-01-01T00:00:00Z" || document.Namespace == "" {
		t.Errorf("%+v", document.Creation)
	}
	legal := regexp.MustCompile(`^SPDXRef-[A-Za-z0-9.-]+$`)
	packages := map[string]Package{}
	for _, p := range document.Packages {
		if !legal.MatchString(p.ID) {
			t.Errorf("invalid identifier %q", p.ID)
		}
		if _, twice := packages[p.ID]; twice {
			t.Errorf("%s twice", p.ID)
		}
		packages[p.ID] = p
	}
	related := map[string]bool{}
	for _, r := range document.Relationships {
		if _, ok := packages[r.Related]; !ok {
			t.Errorf("%s %s %s, which is not in the bill of materials", r.Element, r.Type, r.Related)
		}
		related[r.Related] = true
	}
	for id := range packages {
		if !related[id] {
			t.Errorf("no relationship contains %s", id)
		}
	}
	return packages
}

func TestSBOMRequiresGoPrograms(t *testing.T) {
	dir := buildtest.WriteTree(t, map[string]string{"script": "#!/bin/sh\n"})
	_, err := Encode("x", "y", time.Unix(0, 0), []Program{{Path: dir + "/script"}}, nil)
	buildtest.ExpectError(t, err, "build information", "script")
}
