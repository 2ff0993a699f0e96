// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestKubernetesVersionFlags(t *testing.T) {
	facts := moduleInfo{
		Path: catalog.KubernetesModule, Version: "v1.37.1", Time: time.Date(2026, 9, 23, 17, 6, 22, 0, time.UTC),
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
	t.Setenv(SourceDateEpoch, "")
	got, err := KubernetesVersionFlags(facts)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(flags("2026-09-23T17:06:22Z"), got); diff != "" {
		t.Error(diff)
	}

	t.Setenv(SourceDateEpoch, "86400")
	if got, err = KubernetesVersionFlags(facts); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(flags("1970-01-02T00:00:00Z"), got); diff != "" {
		t.Error(diff)
	}

	t.Setenv(SourceDateEpoch, "yesterday")
	_, err = KubernetesVersionFlags(facts)
	buildtest.ExpectError(t, err, SourceDateEpoch, "yesterday")

	t.Setenv(SourceDateEpoch, "")
	_, err = KubernetesVersionFlags(moduleInfo{Version: "v1", Sum: facts.Sum})
	buildtest.ExpectError(t, err, `"v1"`)
	_, err = KubernetesVersionFlags(moduleInfo{Version: "v1.37.1", Sum: "h1:short"})
	buildtest.ExpectError(t, err, "h1:short")
}

func TestModuleSum(t *testing.T) {
	file := filepath.Join(buildtest.WriteTree(t,
		map[string]string{"go.sum": "a.b/c v1.0.0 h1:content=\na.b/c v1.0.0/go.mod h1:mod=\na.b/c v1.0.1/go.mod h1:other=\n"}), "go.sum")
	if got, err := ModuleSum(file, "a.b/c", "v1.0.0"); err != nil || got != "h1:content=" {
		t.Errorf("%q, %v", got, err)
	}
	_, err := ModuleSum(file, "a.b/c", "v1.0.1") // Only its go.mod has a hash, so its content is not pinned.
	buildtest.ExpectError(t, err, "a.b/c v1.0.1", "go mod tidy")
}

// testToolchain finds Go with the settings for this package's module.
func testToolchain(t *testing.T) Toolchain {
	t.Helper()
	tools, err := FindToolchain(t.Context(), ".")
	if err != nil {
		t.Skip(err)
	}
	return tools
}

func TestToolchainModule(t *testing.T) {
	tools := testToolchain(t)
	source, err := catalog.FindSource()
	if err != nil {
		t.Fatal(err)
	}
	releases, err := catalog.ReleasesIn(source)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range releases {
		facts, err := tools.Module(t.Context(), r.Dir, catalog.KubernetesModule)
		if err != nil {
			t.Skipf("needs the module cache: %v", err)
		}
		if facts.Version != r.Pinned || facts.Time.IsZero() || facts.Sum == "" {
			t.Errorf("facts %+v", facts)
		}
	}
}

// TestModulesUseUpstreamVersions verifies the purpose of separate modules: each project is built with
// the dependencies that it chose and tested. The newest version of Kubernetes and its CoreDNS are exceptions.
func TestModulesUseUpstreamVersions(t *testing.T) {
	tools := testToolchain(t)
	source, err := catalog.FindSource()
	if err != nil {
		t.Fatal(err)
	}
	releases, err := catalog.ReleasesIn(source)
	if err != nil {
		t.Fatal(err)
	}
	pinned := map[string]string{filepath.Join(source, "runtime"): catalog.ContainerdModule}
	for i, r := range releases {
		if i > 0 {
			pinned[r.Dir], pinned[filepath.Join(r.Dir, "coredns")] = catalog.KubernetesModule, catalog.CoreDNSModule
		}
		pinned[filepath.Join(r.Dir, "etcd")] = catalog.EtcdModule
	}
	for dir, module := range pinned {
		list := Command{Dir: dir, Env: tools.Environment(), Program: tools.Path, Args: []string{"list", "-m", "-f", "{{.GoMod}}", module}}
		output, err := list.Run(t.Context())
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
	source, err := catalog.FindSource()
	if err != nil {
		t.Fatal(err)
	}
	releases, err := catalog.ReleasesIn(source)
	if err != nil {
		t.Fatal(err)
	}
	theirs := requirements(t, filepath.Join(releases[0].Dir, "go.mod"))
	delete(theirs, "github.com/coredns/caddy") // only kubeadm's parser of Corefiles, in an older version than CoreDNS needs
	for _, file := range []string{"../../../go.mod", filepath.Join(releases[0].Dir, "coredns", "go.mod")} {
		ours, common := requirements(t, file), 0
		for path, version := range theirs {
			if ours[path] == "" || version == "v0.0.0" {
				continue
			}
			common++
			if ours[path] != version {
				t.Errorf("%s is %s in %s and %s for %s; use the newer one in both", path, ours[path], file, version, releases[0].Version)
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
