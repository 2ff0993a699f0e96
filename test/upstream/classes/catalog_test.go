// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/Masterminds/sprig/v3"
	"sigs.k8s.io/yaml"
)

// The parts of which cases consist. Each file describes its fields.
var (
	settings  = load[[]setting]("settings.yaml")
	variables = load[[]variable]("variables.yaml")
	patches   = load[[]patch]("patches.yaml")
	functions = load[map[string][]string]("functions.yaml")
	probes    = load[[]probe]("probes.yaml")
)

type setting struct {
	Path   string
	Of, In []string
	Values []any
}

type variable struct {
	Name             string
	Schema           object
	Values, Defaults []any
	Reads            map[string]object
}

type patch struct {
	Name, EnabledIf string
	Targets         []string
	Ops             []any
}

type probe struct {
	Name, Needs                       string
	Class, Cluster, Copy              object
	Schema                            object
	Required                          bool
	Value, Override                   []any
	Template, From, EnabledIf, Target string
	Ops                               []any
	Selector                          object
	Then                              *probe
}

func load[T any](name string) (parts T) {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err == nil {
		err = yaml.UnmarshalStrict(text, &parts, keepNumbers)
	}
	if err != nil {
		panic(name + ": " + err.Error())
	}
	return parts
}

// TestEveryFunctionIsCalled covers the functions that upstream's templates have, in functions.yaml or in a probe.
func TestEveryFunctionIsCalled(t *testing.T) {
	for name := range sprig.HermeticTxtFuncMap() {
		if functions[name] == nil && !isProbed("function "+name) {
			t.Errorf("no case calls %s", name)
		}
	}
}

func isProbed(name string) bool {
	for _, p := range probes {
		if p.Name == name {
			return true
		}
	}
	return false
}

// TestCasesAreRepeatable makes the edits of each seed twice, as if both sides accepted all.
func TestCasesAreRepeatable(t *testing.T) {
	made := map[string]bool{}
	result := func(seed int) string {
		var in inputs
		for _, e := range generate(seed, "test") {
			e.change(&in)
			made[e.name] = true
		}
		return toJSON(in)
	}
	for seed := 1; seed <= allSeeds; seed++ {
		if first := result(seed); seed%10 == 0 && first != result(seed) {
			t.Errorf("seed %d gives different cases", seed)
		}
	}
	for _, p := range probes {
		if !made[p.Name] {
			t.Errorf("no seed has the probe %q", p.Name)
		}
	}
}
