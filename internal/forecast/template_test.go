// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// editWorkerTemplate changes the KubeadmConfigTemplate of the workers in place.
func (s *Simulator) editWorkerTemplate(t *testing.T, change func(spec map[string]any)) {
	t.Helper()
	existing := s.Store.Find(bootstrapv1.GroupVersion.WithKind("KubeadmConfigTemplate").GroupKind(), client.ObjectKey{Namespace: "default", Name: "demo-workers"})
	if existing == nil {
		t.Fatal("KubeadmConfigTemplate demo-workers does not exist")
	}
	if _, err := s.Store.Modify(existing, "kubectl-edit", "", func(content map[string]any) {
		spec, _, _ := unstructured.NestedMap(content, "spec", "template", "spec")
		change(spec)
		_ = unstructured.SetNestedMap(content, spec, "spec", "template", "spec")
	}); err != nil {
		t.Fatal(err)
	}
	s.run(t)
}

// A template that is changed in place replaces no Machines. The MachineDeployment recommends a rollout,
// unless the change has no effect.
func TestTemplateChangedInPlace(t *testing.T) {
	const pool, said = "MachineDeployment default/demo-workers", "KubeadmConfigTemplate demo-workers has changed"
	commands := func(list ...any) func(map[string]any) {
		return func(spec map[string]any) { spec["preKubeadmCommands"] = list }
	}
	s := demoSimulator(t)
	before := len(s.Actions())
	for _, step := range []struct {
		name   string
		change func(spec map[string]any)
		told   bool
	}{
		{"a field for control planes", func(spec map[string]any) { spec["clusterConfiguration"] = map[string]any{"certificatesDir": "/x"} }, false},
		{"a command", commands("true"), true},
		{"another command", commands("false"), true},
		{"back", func(spec map[string]any) { delete(spec, "preKubeadmCommands") }, false},
		{"a command again", commands("true"), true},
	} {
		s.editWorkerTemplate(t, step.change)
		if text := s.summary(t, pool).Text; strings.Contains(text, said) != step.told {
			t.Errorf("%s: %s", step.name, text)
		}
	}
	if lines := s.machineActionsSince(before); len(lines) > 0 {
		t.Errorf("unexpected actions on machines:\n%s", strings.Join(lines, "\n"))
	}
	// The recommended rollout.
	s.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: demo-workers}, spec: {rollout: {after: \""+s.timestamp()+"\"}}}")
	s.run(t)
	if text := s.summary(t, pool).Text; strings.Contains(text, said) {
		t.Errorf("after a rollout: %s", text)
	}
}
