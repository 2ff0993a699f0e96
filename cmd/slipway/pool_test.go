// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

const poolExample, poolName = "../../examples/pools/memory.yaml", "memory-pool"

// markForDeletion waits until the controllers' cache has the annotation. It also changes the spec, because only that shows in the status.
func (f *testManagement) markForDeletion(name string) {
	machine := &clusterv1.Machine{}
	f.patch(machine, name, `{"metadata":{"annotations":{"cluster.x-k8s.io/delete-machine":""}},"spec":{"deletion":{"nodeDeletionTimeoutSeconds":11}}}`)
	f.waitUntil("marked", func() string {
		if err := f.client.Get(f.Context(), f.key(name), machine); err != nil || machine.Status.ObservedGeneration < machine.Generation {
			return fmt.Sprintf("generation %d is not observed (%v)", machine.Generation, err)
		}
		return ""
	})
}

// testPoolInMemory creates, scales, upgrades and repairs a pool, moves it to other objects and deletes its cluster.
func testPoolInMemory(f *testManagement) {
	f.waitUntil("templates collected", f.ownedTemplates)
	version := f.applyExample()
	f.apply(poolExample)
	first := f.waitForPool("created", 2, version)

	f.markForDeletion(first[0])
	f.patch(&clusterv1.MachinePool{}, poolName, `{"spec":{"replicas":1}}`)
	f.waitForPool("scaled down", 1, version, first[0])

	version += "0" // a later patch release
	f.patch(&clusterv1.MachinePool{}, poolName, fmt.Sprintf(`{"spec":{"replicas":2,"template":{"spec":{"version":%q}}}}`, version))
	upgraded := f.waitForPool("scaled up and upgraded", 2, version, first...)

	check := &clusterv1.MachineHealthCheck{ObjectMeta: f.meta(poolName), Spec: clusterv1.MachineHealthCheckSpec{
		ClusterName: "memory", Selector: metav1.LabelSelector{MatchLabels: map[string]string{clusterv1.MachinePoolNameLabel: poolName}},
	}}
	if err := f.client.Create(f.Context(), check); err != nil {
		f.Fatal(err)
	}
	f.patch(&clusterv1.Machine{}, upgraded[0], `{"metadata":{"annotations":{"cluster.x-k8s.io/remediate-machine":""}}}`)
	repaired := f.waitForPool("repaired", 2, version, upgraded[0])

	f.replacePoolObjects()
	f.waitForPool("replaced", 2, version, repaired...)
	f.waitUntil("settled", func() string {
		before := f.poolResourceVersions()
		time.Sleep(2 * time.Second)
		return cmp.Diff(before, f.poolResourceVersions())
	})

	f.deleteObjects(&clusterv1.Cluster{ObjectMeta: f.meta("memory")})
	f.waitUntil("deleted", f.remainingObjects)
}

func (f *testManagement) deleteObjects(objects ...client.Object) {
	f.Helper()
	for _, object := range objects {
		if err := f.client.Delete(f.Context(), object); client.IgnoreNotFound(err) != nil {
			f.Fatal(err)
		}
	}
}

// replacePoolObjects renames the KubeadmConfig and the DevMachinePool in the worst order: the old ones are deleted first, and
// another process has to restore the hosts without their bootstrap data.
func (f *testManagement) replacePoolObjects() {
	f.Helper()
	f.patch(&clusterv1.MachinePool{}, poolName, `{"spec":{"template":{"spec":{"bootstrap":{"configRef":{"name":"next"}},"infrastructureRef":{"name":"next"}}}}}`)
	old := f.meta(poolName)
	f.deleteObjects(&bootstrapv1.KubeadmConfig{ObjectMeta: old}, &corev1.Secret{ObjectMeta: old}, &infrav1.DevMachinePool{ObjectMeta: old})
	f.restartControllers()
	config := &bootstrapv1.KubeadmConfig{Spec: bootstrapv1.KubeadmConfigSpec{PreKubeadmCommands: []string{"true"}}}
	pool := &infrav1.DevMachinePool{Spec: infrav1.DevMachinePoolSpec{Backend: infrav1.DevMachinePoolBackendSpec{InMemory: &infrav1.InMemoryMachineBackendSpec{}}}}
	for _, object := range []client.Object{config, pool} {
		object.SetNamespace(f.namespace)
		object.SetName("next")
		if err := f.client.Create(f.Context(), object); err != nil {
			f.Fatal(err)
		}
	}
}

// waitForPool waits until the pool has these Machines with their Nodes and none of the old ones, and returns their names.
func (f *testManagement) waitForPool(state string, replicas int, version string, old ...string) (names []string) {
	f.Helper()
	const otherNodes = 5
	f.waitUntil(state, func() string {
		pool, list := &clusterv1.MachinePool{ObjectMeta: f.meta(poolName)}, &clusterv1.MachineList{}
		if err := f.list(list, client.MatchingLabels{clusterv1.MachinePoolNameLabel: poolName}); err != nil {
			return err.Error()
		}
		if err := f.client.Get(f.Context(), client.ObjectKeyFromObject(pool), pool); err != nil {
			return err.Error()
		}
		names = nil
		for _, machine := range list.Items {
			if slices.Contains(old, machine.Name) || machine.Spec.Version != version || !slices.Contains(pool.Spec.ProviderIDList, machine.Spec.ProviderID) {
				return fmt.Sprintf("Machine %s of version %s is old or not listed: %+v", machine.Name, machine.Spec.Version, pool.Status)
			}
			names = append(names, machine.Name)
		}
		for _, count := range []int{len(names), len(pool.Status.NodeRefs), int(ptr.Deref(pool.Status.AvailableReplicas, 0)), int(ptr.Deref(pool.Status.UpToDateReplicas, 0))} {
			if count != replicas {
				return fmt.Sprintf("got Machines %v and a count of %d, want %d: %+v", names, count, replicas, pool.Status)
			}
		}
		if nodes, err := f.nodeUIDs(); len(nodes) != otherNodes+replicas {
			return fmt.Sprintf("got Nodes %v: %v", nodes, err)
		}
		return ""
	})
	return names
}

func (f *testManagement) poolResourceVersions() map[string]string {
	f.Helper()
	versions := map[string]string{}
	for _, list := range []client.ObjectList{
		&clusterv1.MachinePoolList{}, &infrav1.DevMachinePoolList{}, &clusterv1.MachineList{}, &infrav1.DevMachineList{}, &bootstrapv1.KubeadmConfigList{}, &corev1.SecretList{},
	} {
		if err := f.list(list); err != nil {
			f.Fatal(err)
		}
		_ = meta.EachListItem(list, func(item runtime.Object) error { // only the function returns errors
			object := item.(client.Object)
			versions[fmt.Sprintf("%T %s", object, object.GetName())] = object.GetResourceVersion()
			return nil
		})
	}
	return versions
}
