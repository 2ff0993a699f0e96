// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestKubernetesVersionFlags(t *testing.T) {
	facts := moduleInfo{
		Path: kubernetesModule, Version: "v1.37.1", Time: time.Date(2026, 9, 23, 17, 6, 22, 0, time.UTC),
		Sum: "h1:AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=",
	}
	flags := func(date string) []string {
		var want []string
		for _, pkg := range []string{"k8s.io/component-base/version.", "k8s.io/client-go/pkg/version."} {
			want = append(want, pkg+"gitVersion=v1.37.1", pkg+"gitMajor=1", pkg+"gitMinor=37",
				pkg+"gitCommit=000102030405060708090a0b0c0d0e0f10111213", pkg+"gitTreeState=clean", pkg+"buildDate="+date)
		}
		return want
	}
	t.Setenv(sourceDateEpoch, "")
	got, err := kubernetesVersionFlags(facts)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(flags("2026-09-23T17:06:22Z"), got); diff != "" {
		t.Error(diff)
	}

	t.Setenv(sourceDateEpoch, "86400")
	if got, err = kubernetesVersionFlags(facts); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(flags("1970-01-02T00:00:00Z"), got); diff != "" {
		t.Error(diff)
	}

	t.Setenv(sourceDateEpoch, "yesterday")
	_, err = kubernetesVersionFlags(facts)
	expectError(t, err, sourceDateEpoch, "yesterday")

	t.Setenv(sourceDateEpoch, "")
	_, err = kubernetesVersionFlags(moduleInfo{Version: "v1", Sum: facts.Sum})
	expectError(t, err, `"v1"`)
	_, err = kubernetesVersionFlags(moduleInfo{Version: "v1.37.1", Sum: "h1:short"})
	expectError(t, err, "h1:short")
}

func TestModuleSum(t *testing.T) {
	file := filepath.Join(writeTree(t, map[string]string{"go.sum": "a.b/c v1.0.0 h1:content=\na.b/c v1.0.0/go.mod h1:mod=\na.b/c v1.0.1/go.mod h1:other=\n"}), "go.sum")
	if got, err := moduleSum(file, "a.b/c", "v1.0.0"); err != nil || got != "h1:content=" {
		t.Errorf("%q, %v", got, err)
	}
	_, err := moduleSum(file, "a.b/c", "v1.0.1") // Only its go.mod has a hash, so its content is not pinned.
	expectError(t, err, "a.b/c v1.0.1", "go mod tidy")
}

// testToolchain finds Go with the settings for this package's module.
func testToolchain(t *testing.T) toolchain {
	t.Helper()
	tools, err := findToolchain(t.Context(), ".")
	if err != nil {
		t.Skip(err)
	}
	return tools
}

// TestBuildsIgnoreEnvironment sets every Go setting that affects the output, in the environment and
// in the file of go env -w. The binaries must be the same, unless the hash of the inputs differs too.
func TestBuildsIgnoreEnvironment(t *testing.T) {
	dir := writeTree(t, map[string]string{
		"m/go.mod":         "module example.com/m\n\ngo 1.26.0\n",
		"m/main.go":        "package main\n\nfunc main() { println(1) }\n",
		"set/env":          "GOFLAGS=-tags=other\nGOEXPERIMENT=nogreenteagc\nGOFIPS140=latest\nGOAMD64=v3\nGOARM64=v9.0\nGOPROXY=https://proxy.example\nGOTOOLCHAIN=local\n",
		"elsewhere/go.mod": "module example.com/elsewhere\n\ngo 1.999.0\n",
	})
	module := filepath.Join(dir, "m")
	build := func(name string) (sum, inputs string, tools toolchain) {
		t.Helper()
		tools, err := findToolchain(t.Context(), module)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, name)
		if err := tools.build(t.Context(), module, path, "", nil, []string{"."}); err != nil {
			t.Fatal(err)
		}
		if sum, err = fileSum(path); err != nil {
			t.Fatal(err)
		}
		inputs, err = part{sources: []string{module}}.inputs()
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
	if got := tools.user["GOPROXY"]; got != "https://proxy.example" {
		t.Errorf("GOPROXY is %q", got)
	}
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		if !filepath.IsAbs(tools.user[name]) {
			t.Errorf("%s is %q", name, tools.user[name])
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

func TestToolchainModule(t *testing.T) {
	tools := testToolchain(t)
	source, err := FindSource()
	if err != nil {
		t.Fatal(err)
	}
	releases, err := releasesIn(source)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range releases {
		facts, err := tools.module(t.Context(), r.dir, kubernetesModule)
		if err != nil {
			t.Skipf("needs the module cache: %v", err)
		}
		if facts.Version != r.pinned || facts.Time.IsZero() || facts.Sum == "" {
			t.Errorf("facts %+v", facts)
		}
	}
}

// TestModulesUseUpstreamVersions verifies the purpose of separate modules: each project is built with
// the dependencies that it chose and tested. The newest version of Kubernetes and its CoreDNS are exceptions.
func TestModulesUseUpstreamVersions(t *testing.T) {
	tools := testToolchain(t)
	source, err := FindSource()
	if err != nil {
		t.Fatal(err)
	}
	releases, err := releasesIn(source)
	if err != nil {
		t.Fatal(err)
	}
	pinned := map[string]string{filepath.Join(source, "runtime"): containerdModule}
	for i, r := range releases {
		if i > 0 {
			pinned[r.dir], pinned[filepath.Join(r.dir, "coredns")] = kubernetesModule, coreDNSModule
		}
		pinned[filepath.Join(r.dir, "etcd")] = etcdModule
	}
	for dir, module := range pinned {
		list := command{dir: dir, env: tools.environment(), program: tools.path, args: []string{"list", "-m", "-f", "{{.GoMod}}", module}}
		output, err := list.run(t.Context())
		if err != nil {
			t.Skipf("needs the module cache: %v", err)
		}
		ours, upstreams := requirements(t, filepath.Join(dir, "go.mod")), requirements(t, strings.TrimSpace(output))
		common := 0
		for path, version := range upstreams {
			// Kubernetes requires its own modules at v0.0.0 and replaces them.
			if ours[path] == "" || version == "v0.0.0" {
				continue
			}
			common++
			if ours[path] != version {
				t.Errorf("%s: %s is %s, %s has it at %s", dir, path, ours[path], module, version)
			}
		}
		if common < 20 {
			t.Errorf("%s and %s have only %d modules in common; check the parser", dir, module, common)
		}
	}
}

// TestNewestVersionSharesPackages verifies that slipway, the newest version of Kubernetes and its CoreDNS have
// the same dependencies, so that Go compiles their common packages only once.
func TestNewestVersionSharesPackages(t *testing.T) {
	source, err := FindSource()
	if err != nil {
		t.Fatal(err)
	}
	releases, err := releasesIn(source)
	if err != nil {
		t.Fatal(err)
	}
	theirs := requirements(t, filepath.Join(releases[0].dir, "go.mod"))
	delete(theirs, "github.com/coredns/caddy") // only kubeadm's parser of Corefiles, in an older version than CoreDNS needs
	for _, file := range []string{"../../go.mod", filepath.Join(releases[0].dir, "coredns", "go.mod")} {
		ours, common := requirements(t, file), 0
		for path, version := range theirs {
			if ours[path] == "" || version == "v0.0.0" {
				continue
			}
			common++
			if ours[path] != version {
				t.Errorf("%s is %s in %s and %s for %s; use the newer one in both", path, ours[path], file, version, releases[0].version)
			}
		}
		if common < 50 {
			t.Errorf("%s has only %d modules in common; check the parser", file, common)
		}
	}
}

// requirements returns the modules and versions that a go.mod file requires.
func requirements(t *testing.T, file string) map[string]string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	for line := range strings.Lines(string(data)) {
		fields := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if len(fields) >= 2 && strings.HasPrefix(fields[1], "v") && strings.Contains(fields[0], ".") {
			found[fields[0]] = fields[1]
		}
	}
	return found
}
