// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Patches get the final names, at creation and after a change, also if templates contain their own and each other's.
func TestNamesInBuiltins(t *testing.T) {
	const both = `{{ with or .builtin.machineDeployment .builtin.machinePool }}{{ .infrastructureRef.name }} {{ .bootstrap.configRef.name }}` +
		`{{ else }}{{ .builtin.controlPlane.machineTemplate.infrastructureRef.name }}{{ end }}`
	input := readPoolInput(t)
	for _, kind := range []string{"KubeadmControlPlaneTemplate", "KubeadmConfigTemplate", "DockerMachineTemplate", "DockerMachinePoolTemplate"} {
		addPatch(input, kind, both)
	}
	for _, image := range []string{`"first"`, `"second"`} {
		input.Cluster.Spec.Topology.Variables = []clusterv1.ClusterVariable{{Name: "image", Value: clusterv1.JSON{Raw: []byte(image)}}}
		objects := mustCompute(t, input)
		if got, want := probe(objects.ControlPlane), objects.ControlPlaneMachines.GetName(); got != want {
			t.Errorf("%s: the control plane has %q, want %q", image, got, want)
		}
		for _, workers := range objects.Workers {
			want := workers.Infrastructure.GetName() + " " + workers.Bootstrap.GetName()
			if probe(workers.Bootstrap) != want || probe(workers.Infrastructure) != want {
				t.Errorf("%s: %v has %q and %q, want %q", image, workers.Group, probe(workers.Bootstrap), probe(workers.Infrastructure), want)
			}
		}
		checkStable(t, input, objects)
		input.Existing = existingObjects(t, objects)
	}
}

func TestDeletedTemplateKeepsItsName(t *testing.T) {
	input := readPoolInput(t)
	input.Existing = existingObjects(t, mustCompute(t, input))
	addPatch(input, "DockerMachineTemplate", "changed")
	want := mustCompute(t, input).ControlPlaneMachines.GetName()
	input.Existing.ControlPlaneMachines = nil
	if got := mustCompute(t, input).ControlPlaneMachines.GetName(); got != want {
		t.Errorf("the template returns as %s, want %s", got, want)
	}
}

// A default of the API server in an item of a list replaces no machine. A field that the class removes there does.
func TestDefaultsInLists(t *testing.T) {
	input := readPoolInput(t)
	addPatch(input, "DockerMachineTemplate", "[{disk: a, size: 1}]")
	input.Existing = existingObjects(t, mustCompute(t, input))
	live := input.Existing.ControlPlaneMachines.Unstructured
	probe(live).([]any)[0].(map[string]any)["type"] = "ssd"
	if wanted := mustCompute(t, input).ControlPlaneMachines; wanted.GetName() != live.GetName() || NeedsApply(live, wanted) {
		t.Error("a default counts as a change")
	}
	addPatch(input, "DockerMachineTemplate", "[{disk: a}]")
	if mustCompute(t, input).ControlPlaneMachines.GetName() == live.GetName() {
		t.Error("a removed field counts as a default")
	}
}

func TestRevisionsAreNotInBuiltins(t *testing.T) {
	input := readPoolInput(t)
	addPatch(input, "DockerMachineTemplate", `{{ keys .builtin.cluster.metadata.annotations | sortAlpha | join " " }}`)
	input.Cluster.Annotations = map[string]string{"team": "a", RevisionAnnotation: "small-2", DoneRevisionAnnotation: "small-1"}
	input.Cluster.Annotations[clusterv1.OriginAnnotation], input.Cluster.Annotations[clusterv1.MoveAnnotation] = "any", "any"
	input.Cluster.Annotations[MovesAnnotation] = "1"
	for _, name := range []string{"addons", "addons-report", "provided-addresses", "network-policies", "images", "registries", "registries-changed"} {
		input.Cluster.Annotations["slipway.dev/"+name] = "any"
	}
	if got := probe(mustCompute(t, input).ControlPlaneMachines); got != "team" {
		t.Errorf("patches see the annotations %q, want only team", got)
	}
}

// A move pauses the templates of a class in its target.
func TestCopiesOfMovedTemplates(t *testing.T) {
	input := readPoolInput(t)
	for _, template := range input.Templates {
		template.SetAnnotations(map[string]string{"team": "a", clusterv1.PausedAnnotation: "", clusterv1.OriginAnnotation: "", clusterv1.MoveAnnotation: ""})
	}
	annotations := mustCompute(t, input).ControlPlaneMachines.GetAnnotations()
	for _, name := range []string{clusterv1.PausedAnnotation, clusterv1.OriginAnnotation, clusterv1.MoveAnnotation} {
		if _, copied := annotations[name]; copied || annotations["team"] != "a" {
			t.Errorf("the copy has the annotations %v, want team and not %s", annotations, name)
		}
	}
}
