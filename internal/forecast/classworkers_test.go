// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// A group that replaces the others together with an upgrade gets its machines once, and the others stay until it exists.
func TestGroupAddedWithUpgrade(t *testing.T) {
	s := topologySimulator(t)
	cluster := s.Store.Find(clusterGroupKind, client.ObjectKey{Namespace: "default", Name: "one"})
	s.Store.MustModify(cluster, "", func(content map[string]any) {
		set("v1.37.4", "spec", "topology", "version")(content)
		set([]any{map[string]any{"class": "worker", "name": "c"}}, "spec", "topology", "workers", "machineDeployments")(content)
	})
	for rounds, created := 0, false; !created; rounds++ {
		if err := s.round(t.Context()); err != nil || rounds > 1000 {
			t.Fatalf("round %d: %v", rounds, err)
		}
		s.now = s.now.Add(defaultRoundDuration)
		deployments := s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: "MachineDeployment"})
		for _, deployment := range deployments {
			if topology.GroupOf(deployment).Name != "c" {
				continue
			}
			created = true
			if version, _, _ := unstructured.NestedString(deployment.Object, "spec", "template", "spec", "version"); version != "v1.37.4" {
				t.Errorf("the new group starts with %s", version)
			}
		}
		if !created && len(deployments) != 2 {
			t.Fatal("a group was deleted before its successor existed")
		}
	}
	s.run(t)
	for _, template := range s.Store.All(schema.GroupKind{Group: "bootstrap.cluster.x-k8s.io", Kind: "KubeadmConfigTemplate"}) {
		if name := topology.GroupOf(template).Name; name == "a" || name == "b" {
			t.Errorf("template %s of a removed group remains", template.GetName())
		}
	}
}

// The new image belongs to the new version, so a group that is excluded from the upgrade must not get it.
func TestDeferredGroupOnlyScales(t *testing.T) {
	for _, annotation := range []string{topology.DeferUpgradeAnnotation, topology.HoldUpgradeSequenceAnnotation} {
		s := topologySimulator(t)
		actionsAfter := func(change func(spec, group map[string]any)) string {
			before := len(s.Actions())
			s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
				groups, _, _ := unstructured.NestedFieldNoCopy(spec, "topology", "workers", "machineDeployments")
				change(spec, groups.([]any)[0].(map[string]any))
			})
			return strings.Join(slices.DeleteFunc(s.machineActionsSince(before), func(action string) bool { return !strings.Contains(action, "one-a-") }), "\n")
		}
		if actions := actionsAfter(func(spec, group map[string]any) {
			set("v1.37.4", "topology", "version")(spec)
			set(map[string]any{annotation: ""}, "metadata", "annotations")(group)
			set(fromYAML(t, "[{name: image, value: newer}]"), "variables", "overrides")(group)
		}); actions != "" {
			t.Errorf("%s: machines change: %q", annotation, actions)
		}
		if actions := actionsAfter(func(_, group map[string]any) { group["replicas"] = int64(3) }); !strings.Contains(actions, "scale MachineSet") || strings.Contains(actions, "create MachineSet") {
			t.Errorf("%s: one more replica causes %q", annotation, actions)
		}
		if actions := actionsAfter(func(_, group map[string]any) { delete(group, "metadata") }); strings.Count(actions, "at v1.37.4") != 3 {
			t.Errorf("%s: the upgrade of three machines causes %q", annotation, actions)
		}
	}
}

// addPoolOfClass adds a MachinePool of four machines with the image in the variable of the class.
func (s *Simulator) addPoolOfClass(t *testing.T) {
	t.Helper()
	parse := func(text string) (fields map[string]any) {
		if err := yaml.Unmarshal([]byte(text), &fields); err != nil {
			t.Fatal(err)
		}
		return fields
	}
	const kind = "apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachinePoolTemplate"
	if err := s.Apply(&unstructured.Unstructured{Object: parse("{" + kind + ", metadata: {name: small, namespace: classes}, spec: {template: {spec: {}}}}")}, "kubectl", false); err != nil {
		t.Fatal(err)
	}
	s.edit(t, "ClusterClass", "classes", "small", func(spec map[string]any) {
		set([]any{parse(`{class: pool, failureDomains: [a], infrastructure: {templateRef: {` + kind + `, name: small}},
  bootstrap: {templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: small}}}`)}, "workers", "machinePools")(spec)
		spec["patches"] = append(spec["patches"].([]any), parse(`{name: pool, definitions: [{selector: {`+kind+`, matchResources: {machinePoolClass: {names: [pool]}}},
  jsonPatches: [{op: add, path: /spec/template/spec/template/customImage, valueFrom: {variable: image}}]}]}`))
	})
	s.edit(t, "Cluster", "default", "one", set([]any{map[string]any{"class": "pool", "name": "p", "replicas": int64(4)}}, "topology", "workers", "machinePools"))
}

// TestForecastRebase previews another class for a Cluster with MachineDeployments and a MachinePool.
func TestForecastRebase(t *testing.T) {
	s := topologySimulator(t)
	s.addPoolOfClass(t)
	s.Store.MustModify(s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: "MachinePool"})[0], "status", set(int64(4), "status", "replicas"))
	class := s.Store.Find(classGroupKind, client.ObjectKey{Namespace: "classes", Name: "small"}).DeepCopy()
	class.Object["metadata"] = map[string]any{"namespace": "classes", "name": "large"}
	setImagePatches("other")(class.Object)
	before := s.Store.Find(clusterGroupKind, client.ObjectKey{Namespace: "default", Name: "one"})
	after := before.DeepCopy()
	set("large", "spec", "topology", "classRef", "name")(after.Object)
	options := forecastOptions(t, s, nil)
	options.Controllers = append(options.Controllers, newController(clustertopology.Controller()))
	options.DryRuns = []DryRunResult{{After: class}, {Before: before, After: after}}
	forecast, err := ForecastClasses(t.Context(), options, nil)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "rebase", forecast.Text())
}

func TestLeavesFailureDomain(t *testing.T) {
	pool := func(domains string) *unstructured.Unstructured {
		object := &unstructured.Unstructured{Object: map[string]any{}}
		_ = unstructured.SetNestedStringSlice(object.Object, strings.Fields(domains), "spec", "failureDomains")
		return object
	}
	for change, want := range map[[2]string]bool{{"a", "b"}: true, {"a b", "a"}: true, {"", "a"}: true, {"a", "b a"}: false, {"a", ""}: false} {
		if got := leavesFailureDomain(pool(change[0]), pool(change[1])); got != want {
			t.Errorf("%q: got %t", change, got)
		}
	}
}
