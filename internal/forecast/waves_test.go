// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// clustersWithImage returns the clusters whose control plane has an image of the given repository.
func (s *Simulator) clustersWithImage(repository string) []string {
	var names []string
	for _, machine := range s.Store.All(schema.GroupKind{Group: "infrastructure.cluster.x-k8s.io", Kind: "DockerMachine"}) {
		if spec, ok := machine.Object["spec"].(map[string]any); ok && strings.HasPrefix(fmt.Sprint(spec["customImage"]), repository+":") {
			if _, isControlPlane := machine.GetLabels()["cluster.x-k8s.io/control-plane"]; isControlPlane && machine.GetDeletionTimestamp() == nil {
				names = append(names, machine.GetLabels()["cluster.x-k8s.io/cluster-name"])
			}
		}
	}
	return names
}

// fleetOfClass returns a cluster of three control planes and five small ones, more0 to more4, of one class that limits changes.
func fleetOfClass(t *testing.T) *Simulator {
	t.Helper()
	s := topologySimulator(t)
	original := s.Store.Find(clusterGroupKind, client.ObjectKey{Namespace: "default", Name: "one"})
	for i := range 5 {
		metadata := map[string]any{"name": fmt.Sprintf("more%d", i), "namespace": "default"}
		if i == 3 {
			metadata["labels"] = map[string]any{"stage": "canary"}
		}
		cluster := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": original.GetAPIVersion(), "kind": "Cluster", "metadata": metadata,
			"spec": map[string]any{"clusterNetwork": original.Object["spec"].(map[string]any)["clusterNetwork"], "topology": map[string]any{
				"classRef": map[string]any{"name": "small", "namespace": "classes"}, "version": "v1.37.3", "controlPlane": map[string]any{"replicas": int64(1)},
			}},
		}}
		if err := s.Apply(cluster, "kubectl", false); err != nil {
			t.Fatal(err)
		}
	}
	s.run(t)
	s.changeClass(t, func(class map[string]any) {
		annotations := class["metadata"].(map[string]any)["annotations"].(map[string]any)
		annotations[waves.MaxChangingAnnotation], annotations[waves.FirstAnnotation] = "2", "stage=canary"
	})
	s.run(t)
	return s
}

func (s *Simulator) changeClass(t *testing.T, change func(class map[string]any)) {
	t.Helper()
	class := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "ClusterClass"}, client.ObjectKey{Namespace: "classes", Name: "small"})
	if _, err := s.Store.Modify(class, "kubectl-edit", "", change); err != nil {
		t.Fatal(err)
	}
}

// setImagePatches replaces the variable image in all patches. Another default would not reach existing clusters.
func setImagePatches(image string) func(map[string]any) {
	return func(class map[string]any) {
		spec := class["spec"].(map[string]any)
		text, _ := json.Marshal(spec["patches"])
		var patches any
		_ = json.Unmarshal([]byte(strings.NewReplacer("{{ .image }}", `{{ .image | replace \"slipway/node\" \"`+image+`\" }}`, `"variable":"image"`, `"template":"`+image+`"`).Replace(string(text))), &patches)
		spec["patches"] = patches
	}
}

// incompleteClusters returns the clusters that do not have the assigned revision of their class yet.
func (s *Simulator) incompleteClusters() []string {
	var names []string
	for _, cluster := range s.Store.All(clusterGroupKind) {
		if a := cluster.GetAnnotations(); a[topology.RevisionAnnotation] != a[topology.DoneRevisionAnnotation] {
			names = append(names, cluster.GetName())
		}
	}
	return names
}

// TestWaves changes the class: one canary first, then two clusters at a time. Each wave waits for the one before.
func TestWaves(t *testing.T) {
	s := fleetOfClass(t)
	s.changeClass(t, setImagePatches("changed"))
	var order []string
	seen := map[string]bool{}
	for range 2000 {
		if err := s.round(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.now = s.now.Add(defaultRoundDuration)
		for _, name := range s.clustersWithImage("changed") {
			if !seen[name] {
				seen[name] = true
				order = append(order, name)
			}
		}
		changing := s.incompleteClusters()
		if len(changing) > 2 || len(order) == 0 && len(changing) > 1 {
			t.Fatalf("%d clusters change at the same time: %v, after %v", len(changing), changing, order)
		}
		if len(order) == 6 && len(changing) == 0 {
			break
		}
	}
	if len(order) != 6 || order[0] != "more3" {
		t.Errorf("clusters changed in the order %v, want more3 first and 6 in all\n%s", order, s.Report(false).Text())
	}
}

// TestFailedWaveStops changes the class in a way that fails for one cluster. The change stops there, and can be taken back.
func TestFailedWaveStops(t *testing.T) {
	s := fleetOfClass(t)
	var before any
	s.changeClass(t, func(class map[string]any) {
		before = runtime.DeepCopyJSONValue(class["spec"])
		patches := class["spec"].(map[string]any)["patches"].([]any)
		operation := patches[1].(map[string]any)["definitions"].([]any)[0].(map[string]any)["jsonPatches"].([]any)[0].(map[string]any)
		operation["valueFrom"] = map[string]any{"template": `{{ if eq .builtin.cluster.name "more1" }}{{ fail "no such image" }}{{ end }}changed:v1`}
	})
	s.run(t)
	if got := s.clustersWithImage("changed"); len(got) != 2 {
		t.Errorf("clusters %v have changed, want the canary and the one beside the failed one", got)
	}
	class := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "ClusterClass"}, client.ObjectKey{Namespace: "classes", Name: "small"})
	if text := fmt.Sprint(class.Object["status"]); !strings.Contains(text, "Cluster default/more1 is not complete") || !strings.Contains(text, "no such image") {
		t.Errorf("the class does not name the failed cluster: %s", text)
	}
	// Clusters that wait for the change still follow the earlier revision.
	actions := len(s.Actions())
	s.edit(t, "Cluster", "default", "more4", set(int64(3), "topology", "controlPlane", "replicas"))
	if lines := strings.Join(s.machineActionsSince(actions), "\n"); !strings.Contains(lines, "more4") || len(s.clustersWithImage("changed")) != 2 {
		t.Errorf("scaling a waiting cluster: %s", lines)
	}

	s.changeClass(t, func(class map[string]any) { class["spec"] = before })
	s.run(t)
	if left, changed := s.incompleteClusters(), s.clustersWithImage("changed"); len(left)+len(changed) > 0 {
		t.Errorf("after the change was taken back, clusters %v are incomplete and %v still have it", left, changed)
	}
}

// TestForecastClasses previews a change that replaces the control planes of all clusters but one, which refuses it.
func TestForecastClasses(t *testing.T) {
	s := fleetOfClass(t)
	changed := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "ClusterClass"}, client.ObjectKey{Namespace: "classes", Name: "small"}).DeepCopy()
	before := changed.DeepCopy()
	setImagePatches("other")(changed.Object)
	dryRuns := []DryRunResult{{Before: before, After: changed}}
	s.edit(t, "Cluster", "default", "more2", set([]any{map[string]any{"name": "image", "value": int64(1)}}, "topology", "variables"))
	classes, err := AffectedClasses(t.Context(), s.Store, dryRuns)
	if err != nil || len(classes) != 1 {
		t.Fatalf("affected classes are %v (%v), want one", classes, err)
	}
	options := forecastOptions(t, s, nil)
	options.Controllers, options.DryRuns = append(options.Controllers, newController(clusterclass.Controller()), newController(clustertopology.Controller())), dryRuns
	forecast, err := ForecastClasses(t.Context(), options, classes)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "class", forecast.Text())
	forecast.details = true
	for _, machine := range s.machineObjects() {
		kept := machine.Spec.ClusterName == "more2" || strings.HasPrefix(machine.Name, "one-b-") // the default does not apply to them
		if named := strings.Contains(forecast.Text(), machine.Name); named == kept {
			t.Errorf("the details name Machine %s: %t", machine.Name, named)
		}
	}
}

// The API server refuses the result of the patch, although the class and the Cluster are valid.
func TestForecastOfInvalidObjects(t *testing.T) {
	s := topologySimulator(t)
	key := client.ObjectKey{Namespace: "classes", Name: "small"}
	before := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "ClusterClass"}, key)
	changed := before.DeepCopy()
	patches := changed.Object["spec"].(map[string]any)["patches"].([]any)
	patches[0] = map[string]any{"name": "invalid", "definitions": []any{map[string]any{
		"selector":    map[string]any{"apiVersion": "controlplane.cluster.x-k8s.io/v1beta2", "kind": "KubeadmControlPlaneTemplate", "matchResources": map[string]any{"controlPlane": true}},
		"jsonPatches": []any{map[string]any{"op": "add", "path": "/spec/template/spec/kubeadmConfigSpec/format", "value": "unknown"}},
	}}}
	options := forecastOptions(t, s, nil)
	options.Controllers, options.DryRuns = append(options.Controllers, newController(clustertopology.Controller())), []DryRunResult{{Before: before, After: changed}}
	forecast, err := ForecastClasses(t.Context(), options, []client.ObjectKey{key})
	if err != nil || !strings.Contains(forecast.Effects[0].Refused, "spec.kubeadmConfigSpec.format") {
		t.Errorf("got error %v and\n%s", err, forecast.Text())
	}
}

// TestPausedClusterIsSkipped changes a class while one of its clusters is paused, and resumes that cluster afterwards.
func TestPausedClusterIsSkipped(t *testing.T) {
	s := fleetOfClass(t)
	s.edit(t, "Cluster", "default", "more3", set(true, "paused"))
	s.changeClass(t, setImagePatches("changed"))
	s.run(t)
	if got := slices.Compact(s.clustersWithImage("changed")); len(got) != 5 || slices.Contains(got, "more3") {
		t.Errorf("clusters %v have changed, want all except more3", got)
	}
	s.edit(t, "Cluster", "default", "more3", set(false, "paused"))
	if got := s.clustersWithImage("changed"); !slices.Contains(got, "more3") {
		t.Errorf("the resumed cluster has not changed, only %v", got)
	}
}

// TestTakenBackChangeKeepsMachines takes a change of the class back while it replaces the first machines.
func TestTakenBackChangeKeepsMachines(t *testing.T) {
	s := topologySimulator(t)
	machineKind := schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "Machine"}
	before := map[string]bool{}
	for _, machine := range s.Store.All(machineKind) {
		before[machine.GetName()] = true
	}
	class := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "ClusterClass"}, client.ObjectKey{Namespace: "classes", Name: "small"})
	original := runtime.DeepCopyJSONValue(class.Object["spec"])
	s.changeClass(t, setImagePatches("changed"))
	for len(s.clustersWithImage("changed")) == 0 {
		if err := s.round(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.now = s.now.Add(defaultRoundDuration)
	}
	s.changeClass(t, func(class map[string]any) { class["spec"] = original })
	s.run(t)
	kept := 0
	for _, machine := range s.Store.All(machineKind) {
		if before[machine.GetName()] {
			kept++
		}
	}
	if kept < len(before)-2 {
		t.Errorf("%d of %d machines were kept, want all except those that had the change\n%s", kept, len(before), s.Report(false).Text())
	}
	if got := s.topologyCondition(t); got != "True ReconcileSucceeded: " {
		t.Errorf("TopologyReconciled is %q", got)
	}
}
