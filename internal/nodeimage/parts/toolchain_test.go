// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
)

// testToolchain finds Go with the settings for this package's module.
func testToolchain(t *testing.T) gobuild.Toolchain {
	t.Helper()
	tools, err := gobuild.FindToolchain(t.Context(), ".")
	if err != nil {
		t.Skip(err)
	}
	return tools
}

// TestBuildsIgnoreEnvironment sets every Go setting that affects the output, in the environment and
// in the file of go env -w. The binaries must be the same, unless the hash of the inputs differs too.
func TestBuildsIgnoreEnvironment(t *testing.T) {
	dir := buildtest.WriteTree(t, map[string]string{
		"m/go.mod":  "module example.com/m\n\ngo 1.26.0\n",
		"m/main.go": "package main\n\nfunc main() { println(1) }\n",
		"set/env": "GOFLAGS=-tags=other\nGOEXPERIMENT=nogreenteagc\nGOFIPS140=latest\nGOAMD64=v3\nGOARM64=v9.0\n" +
			"GOPROXY=https://proxy.example\nGOTOOLCHAIN=local\n",
		"elsewhere/go.mod": "module example.com/elsewhere\n\ngo 1.999.0\n",
	})
	module := filepath.Join(dir, "m")
	build := func(name string) (sum, inputs string, tools gobuild.Toolchain) {
		t.Helper()
		tools, err := gobuild.FindToolchain(t.Context(), module)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, name)
		if err := tools.Build(t.Context(), module, path, "", nil, []string{"."}); err != nil {
			t.Fatal(err)
		}
		if sum, err = filetree.Sum(path); err != nil {
			t.Fatal(err)
		}
		inputs, err = Part{sources: []string{module}}.Inputs()
		if err != nil {
			t.Fatal(err)
		}
		return sum, inputs, tools
	}
	testToolchain(t)
	sum, inputs, _ := build("plain")
	t.Chdir(filepath.Join(dir, "elsewhere")) // requires a toolchain that does not exist
	t.Setenv("GOENV", filepath.Join(dir, "set/env"))
	for name, value := range map[string]string{
		"GOAMD64": "v3", "GOARM64": "v9.0", "GOEXPERIMENT": "nogreenteagc", "GOFIPS140": "latest", "GOFLAGS": "-tags=other -ldflags=-w",
		"GOOS": "plan9", "GOARCH": "386", "CGO_ENABLED": "1", "GO111MODULE": "off", "GO_EXTLINK_ENABLED": "1",
	} {
		t.Setenv(name, value)
	}
	otherSum, otherInputs, tools := build("other")
	if otherSum != sum || otherInputs != inputs {
		t.Errorf("binaries %s and %s, inputs %s and %s", sum, otherSum, inputs, otherInputs)
	}
	// Builds keep the user's module proxy.
	if got := tools.User["GOPROXY"]; got != "https://proxy.example" {
		t.Errorf("GOPROXY is %q", got)
	}
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		if !filepath.IsAbs(tools.User[name]) {
			t.Errorf("%s is %q", name, tools.User[name])
		}
	}
	// The file must not have an effect without the environment either.
	for _, name := range []string{"GOAMD64", "GOARM64", "GOFIPS140", "GOFLAGS", "GOEXPERIMENT"} {
		t.Setenv(name, "")
	}
	if otherSum, _, _ = build("file"); otherSum != sum {
		t.Error("builds depend on go env -w")
	}
}
