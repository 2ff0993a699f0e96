// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// A pool of a class is created, upgraded, changed by a template and removed, with all controllers.
func TestPoolOfClass(t *testing.T) {
	t.Parallel()
	f := startTestManagement(t)
	f.apply("../../examples/class/memory.yaml")
	cluster := &clusterv1.Cluster{ObjectMeta: f.meta("memory"), Spec: clusterv1.ClusterSpec{Topology: clusterv1.Topology{
		ClassRef: clusterv1.ClusterClassRef{Name: "memory"}, Version: "v1.37.1",
		Workers: clusterv1.WorkersTopology{MachinePools: []clusterv1.MachinePoolTopology{{Class: "pool", Name: "a"}}},
	}}}
	if err := f.client.Create(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	f.waitUntil("created", func() string { return f.availabilityProblem(1, 1, "v1.37.1") })
	f.patch(cluster, cluster.Name, `{"spec":{"topology":{"version":"v1.37.2"}}}`)
	f.waitUntil("upgraded", func() string { return f.availabilityProblem(1, 1, "v1.37.2") })

	before := f.objectsOfPool()
	f.patch(&bootstrapv1.KubeadmConfigTemplate{}, "memory", `{"spec":{"template":{"spec":{"preKubeadmCommands":["true"]}}}}`)
	f.waitUntil("changed", func() string {
		after := f.objectsOfPool()
		if len(after) != 3 || after[0] != before[0] || after[1] == before[1] || after[2] == before[2] {
			return fmt.Sprintf("got %v after %v, want the same infrastructure with another configuration and Machine", after, before)
		}
		return ""
	})

	f.patch(cluster, cluster.Name, `{"spec":{"topology":{"workers":null}}}`)
	f.waitUntil("removed", func() string { return strings.Join(f.objectsOfPool(), ", ") })

	testClassOfOtherProvider(f)
}

// objectsOfPool returns the names of the infrastructure pools, bootstrap configurations and Machines of a topology's pools.
func (f *testManagement) objectsOfPool() []string {
	f.Helper()
	var found []string
	for _, kind := range []schema.GroupVersionKind{
		infrav1.GroupVersion.WithKind("DevMachinePoolList"), bootstrapv1.GroupVersion.WithKind("KubeadmConfigList"), clusterv1.GroupVersion.WithKind("MachineList"),
	} {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(kind)
		if err := f.list(list, client.HasLabels{clusterv1.ClusterTopologyMachinePoolNameLabel}); err != nil {
			f.Fatal(err)
		}
		for i := range list.Items {
			found = append(found, list.Items[i].Name)
		}
	}
	return found
}
