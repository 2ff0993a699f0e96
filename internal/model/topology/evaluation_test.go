// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/templates"
)

func addVariable(input Input, name, value string) {
	variable := clusterv1.ClusterClassVariable{Name: name}
	variable.Schema.OpenAPIV3Schema.Type = "string"
	input.Class.Spec.Variables = append(input.Class.Spec.Variables, variable)
	input.Cluster.Spec.Topology.Variables = append(input.Cluster.Spec.Topology.Variables, clusterv1.ClusterVariable{Name: name, Value: clusterv1.JSON{Raw: fmt.Appendf(nil, "%q", value)}})
}

// largeInput has as many variables as patches, each of which adds a field to the templates of all groups.
func largeInput(t testing.TB, patches, groups int) Input {
	input := readPoolInput(t)
	for i := range patches {
		name := fmt.Sprint("v", i)
		addVariable(input, name, strings.Repeat("x", 40))
		addPatch(input, "KubeadmConfigTemplate", `echo {{ .`+name+` | quote }} {{ .builtin.cluster.name }}`)
		patch := &input.Class.Spec.Patches[len(input.Class.Spec.Patches)-1]
		patch.EnabledIf, patch.Definitions[0].JSONPatches[0].Path = `{{ hasKey . "`+name+`" }}`, "/spec/template/spec/"+name
	}
	workers := &input.Cluster.Spec.Topology.Workers
	for i := range groups {
		workers.MachineDeployments = append(workers.MachineDeployments, clusterv1.MachineDeploymentTopology{Class: workers.MachineDeployments[0].Class, Name: fmt.Sprint("g", i)})
	}
	return input
}

func TestLargeClassTakesProportionalWork(t *testing.T) {
	allocated := func(patches int) float64 {
		input := largeInput(t, patches, 50)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		mustCompute(t, input)
		runtime.ReadMemStats(&after)
		return float64(after.TotalAlloc - before.TotalAlloc)
	}
	if small, large := allocated(50), allocated(200); large > 5*small {
		t.Errorf("50 variables and patches allocate %.0f bytes, 200 allocate %.0f", small, large)
	}
}

func BenchmarkLargeClass(b *testing.B) {
	for _, size := range [][2]int{{50, 50}, {200, 50}, {800, 50}, {200, 200}} {
		b.Run(fmt.Sprintf("patches=%d/groups=%d", size[0], size[1]), func(b *testing.B) {
			input := largeInput(b, size[0], size[1])
			for b.Loop() {
				if _, err := compute(b, input); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestBudgetGrowsUpToACeiling(t *testing.T) {
	var e evaluator
	if err := e.addWork(baseSteps+1000, 1000); err != nil {
		t.Error(err)
	}
	if err := e.addWork(maxSteps, 10*maxSteps); err == nil {
		t.Error("there is no ceiling")
	}
}

func TestComputeCanBeCanceled(t *testing.T) {
	input := readPoolInput(t)
	cancel := make(chan struct{})
	close(cancel)
	input.Cancel = cancel
	if _, err := compute(t, input); !errors.Is(err, templates.ErrCanceled) {
		t.Errorf("error is %v", err)
	}
}

func TestOutputOfTemplates(t *testing.T) {
	aliases := `{a: &a {{ repeat 30000 "x" }}, b: &b [{{ repeat 1000 "*a," }}], c: [{{ repeat 1000 "*b," }}]}`
	for _, test := range []struct{ text, value, want string }{
		{`login {{ .password }}`, "hush: hush: hush", "not valid YAML"},
		{`{{ .password }}`, "*hush", "not valid YAML"},
		{`{{ .password }}`, "[&a a, *hush]", "not valid YAML"},
		{aliases, "", "aliases expand"},
		{`&a [*a]`, "", "aliases expand"},
		{`[&a x, *a, a && ls *]`, "", ""},
	} {
		input := readPoolInput(t)
		addVariable(input, "password", test.value)
		addPatch(input, "KubeadmConfigTemplate", test.text)
		_, err := compute(t, input)
		if message := fmt.Sprint(err); (err == nil) != (test.want == "") || !strings.Contains(message, test.want) || strings.Contains(message, "hush") {
			t.Errorf("%s with %q: error is %v, want %q", test.text, test.value, err, test.want)
		}
	}
}
