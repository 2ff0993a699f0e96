// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"debug/buildinfo"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
)

// Another version of one basic library makes Go compile client-go and the API server's libraries again, for minutes.
func TestAddonsShareLibraries(t *testing.T) {
	required := func(file string) map[string]string {
		data, err := os.ReadFile(file)
		buildtest.Succeed(t, err)
		text, _, _ := strings.Cut(string(data), "\nexclude ")
		versions := map[string]string{}
		for _, line := range regexp.MustCompile(`(?m)^\t(\S+) (v\S+)`).FindAllStringSubmatch(text, -1) {
			versions[line[1]] = line[2]
		}
		return versions
	}
	own := required("addons/go.mod")
	for module, version := range required("../../go.mod") {
		if other, found := own[module]; found && other != version {
			t.Errorf("addons/go.mod requires %s %s; require %s like the root module, and exclude later versions", module, other, version)
		}
	}
	if metalLB := "go.universe.tf/metallb"; !strings.Contains(addons.Manifest("load-balancer"), metalLB+" "+own[metalLB]+",") {
		t.Error("the CRDs are those of another version of MetalLB; run hack/metallb-crds")
	}
}

func TestImportedCommand(t *testing.T) {
	other := buildtest.WriteTree(t, map[string]string{
		"go.mod":       "module example.com/other\n\ngo 1.26.0\n",
		"tool/main.go": "package main // a command\nimport \"os\"\nfunc main() { os.Stdout.WriteString(word) }\n",
		"tool/more.go": "package main\nimport _ \"example.com/large\"\n",
		"tool/word.go": "package main\nconst word = `called`\n",
	})
	module := buildtest.WriteTree(t, map[string]string{
		"go.mod":  "module example.com/all\n\ngo 1.26.0\nrequire example.com/other v1.2.3\nreplace example.com/other => " + other + "\n",
		"main.go": "package main\nimport tool \"example.com/other/tool\"\nfunc main() { tool.Main() }\n",
	})
	dir := t.TempDir()
	all := gobuild.Program{Output: "all", Module: module, Packages: []string{"."}, Imports: map[string][]string{"example.com/other": {"tool"}}}
	all.Omitted = map[string][]string{"example.com/other": {"tool/more.go"}}
	buildtest.Succeed(t, all.Build(t.Context(), buildenv.Options{}, testToolchain(t), "all", dir))
	if output, err := (gobuild.Command{Program: filepath.Join(dir, "all")}).Run(t.Context()); output != "called" || err != nil {
		t.Errorf("the program prints %q, %v", output, err)
	}
	info, err := buildinfo.ReadFile(filepath.Join(dir, "all"))
	buildtest.Succeed(t, err)
	if linked := gobuild.LinkedModule(info.Deps[0]); linked.Path != "example.com/other" || linked.Version != "v1.2.3" {
		t.Errorf("bills of materials would list %+v", linked)
	}
	if left, err := os.ReadDir(dir); len(left) != 1 || err != nil {
		t.Errorf("the build leaves %v, %v", left, err)
	}
}

func TestNodeImageOutdated(t *testing.T) {
	cache := buildtest.WriteTree(t, map[string]string{"images/node-v1.37.1.json": `{"id": "built"}`})
	for name, test := range map[string]struct {
		version, id, series string
		want                bool
	}{
		"earlier":       {"v1.37.1", "built", "", true},
		"present":       {"v1.37.1", "built", addons.Series, false},
		"a user's own":  {"v1.37.1", "derived", "", false},
		"another cache": {"v1.36.1", "built", "", false},
	} {
		if got := NodeImageOutdated(buildenv.Options{CacheDir: cache, Version: test.version}, test.id,
			map[string]string{AddonsLabel: test.series}); got != test.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
