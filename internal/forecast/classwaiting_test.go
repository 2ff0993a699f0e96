// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/topology"
)

func TestLaterScalingOfDeferredGroupCounts(t *testing.T) {
	s := topologySimulator(t)
	group := func() *unstructured.Unstructured {
		all := s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: "MachineDeployment"})
		return all[slices.IndexFunc(all, func(one *unstructured.Unstructured) bool { return topology.GroupOf(one).Name == "a" })]
	}
	inTopology := func(value any, path ...string) {
		s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
			groups, _, _ := unstructured.NestedFieldNoCopy(spec, "topology", "workers", "machineDeployments")
			set(value, path...)(groups.([]any)[0].(map[string]any))
		})
	}
	directly := func(replicas int64) {
		s.edit(t, "MachineDeployment", "default", group().GetName(), set(replicas, "replicas"))
	}
	expect := func(want int64) {
		t.Helper()
		if got, _, _ := unstructured.NestedInt64(group().Object, "spec", "replicas"); got != want {
			t.Fatalf("the group has %d replicas, want %d", got, want)
		}
	}
	inTopology(map[string]any{topology.DeferUpgradeAnnotation: ""}, "metadata", "annotations")
	directly(1)
	expect(2)
	s.edit(t, "Cluster", "default", "one", set("v1.37.4", "topology", "version"))
	directly(1)
	expect(1)
	inTopology(int64(3), "replicas")
	expect(3)
	directly(2)
	expect(2)
	inTopology(map[string]any{"example.com/other": ""}, "metadata", "annotations")
	expect(3)
	if record, found := group().GetAnnotations()["slipway.dev/topology-replicas"]; found {
		t.Errorf("the record %q remains", record)
	}
}
