// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/providers/pools"
)

// A version means the same with and without v: Machines get it with v, and a change of the spelling replaces none.
func TestVersionsWithoutPrefix(t *testing.T) {
	s := newSimulatorWith(t, Options{Controllers: append(shippedControllers(), newController(pools.DockerController()))})
	apply := func(prefix string) {
		t.Helper()
		changed := 0
		for _, file := range []string{"talk/1-cluster", "talk/2-docker-cluster", "talk/3-control-plane", "talk/4-workers", "talk/5-network", "pools/docker"} {
			for _, object := range readManifests(t, "../../examples/"+file+".yaml") {
				for _, path := range [][]string{{"spec", "version"}, {"spec", "template", "spec", "version"}} {
					if version, found, _ := unstructured.NestedString(object.Object, path...); found {
						_ = unstructured.SetNestedField(object.Object, prefix+strings.TrimPrefix(version, "v"), path...)
						changed++
					}
				}
				if err := s.Apply(object, "kubectl", false); err != nil {
					t.Fatal(err)
				}
			}
		}
		s.run(t)
		for _, summary := range s.Report(false).Summaries {
			if !summary.Settled {
				t.Errorf("%s: %s", summary.Object, summary.Text)
			}
		}
		if changed != 3 {
			t.Fatalf("the manifests have %d versions, want those of a control plane, a MachineDeployment and a MachinePool", changed)
		}
	}
	apply("")
	for _, machine := range s.machineObjects() {
		if !strings.HasPrefix(machine.Spec.Version, "v1.") {
			t.Errorf("Machine %s has version %q", machine.Name, machine.Spec.Version)
		}
	}
	before := len(s.Actions())
	apply("v")
	apply("")
	for _, action := range s.Actions()[before:] {
		if !action.Detail {
			t.Errorf("another spelling of the version causes: %s %s", action.Verb, action.Target)
		}
	}
}
