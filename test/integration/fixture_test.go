// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// fixture is a namespace with a Cluster and a MachineDeployment. The provider and the Machine
// controller do not run.
type fixture struct {
	*testing.T
	client    client.WithWatch
	namespace string
}

func newFixture(t *testing.T, replicas int32) *fixture {
	c := adminClient(t)
	f := &fixture{T: t, client: c, namespace: servers.Namespace(t, c)}
	infra := f.providerObject("MemoryCluster", "demo", map[string]any{"controlPlaneEndpoint": map[string]any{"host": "192.0.2.1", "port": int64(6443)}})
	f.create(infra)
	infra.Object["status"] = map[string]any{"initialization": map[string]any{"provisioned": true}}
	if err := c.Status().Update(t.Context(), infra); err != nil {
		t.Fatal(err)
	}
	f.create(f.providerObject("MemoryMachineTemplate", "workers", map[string]any{"template": map[string]any{"spec": map[string]any{"size": "small"}}}))
	secret := "none"
	f.create(&clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "demo"},
		Spec:       clusterv1.ClusterSpec{InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: providerGroup, Kind: "MemoryCluster", Name: "demo"}},
	})
	f.create(&clusterv1.MachineDeployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "workers"},
		Spec: clusterv1.MachineDeploymentSpec{
			ClusterName: "demo", Replicas: &replicas, Selector: metav1.LabelSelector{MatchLabels: map[string]string{"pool": "workers"}},
			Template: clusterv1.MachineTemplateSpec{
				ObjectMeta: clusterv1.ObjectMeta{Labels: map[string]string{"pool": "workers"}},
				Spec: clusterv1.MachineSpec{
					ClusterName: "demo", Version: "v1.37.1", Bootstrap: clusterv1.Bootstrap{DataSecretName: &secret},
					InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: providerGroup, Kind: "MemoryMachineTemplate", Name: "workers"},
				},
			},
		},
	})
	return f
}

func (f *fixture) providerObject(kind, name string, spec map[string]any) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	object.SetAPIVersion(providerGroup + "/v1")
	object.SetKind(kind)
	object.SetNamespace(f.namespace)
	object.SetName(name)
	return object
}

func (f *fixture) create(object client.Object) {
	f.Helper()
	if err := f.client.Create(f.Context(), object); err != nil {
		f.Fatal(err)
	}
}

// finishDeletions removes the finalizers of terminating Machines until the test ends, in place of the
// Machine controller.
func (f *fixture) finishDeletions() {
	f.Helper()
	events, err := f.client.Watch(context.Background(), &clusterv1.MachineList{}, client.InNamespace(f.namespace))
	if err != nil {
		f.Fatal(err)
	}
	var done sync.WaitGroup
	done.Go(func() {
		for event := range events.ResultChan() {
			machine, ok := event.Object.(*clusterv1.Machine)
			if !ok || event.Type == watch.Deleted || machine.DeletionTimestamp == nil || len(machine.Finalizers) == 0 {
				continue
			}
			patch := client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"finalizers":null}}`))
			if err := f.client.Patch(context.Background(), machine, patch); err != nil && !apierrors.IsNotFound(err) {
				f.Errorf("finish deletion of Machine %s: %v", machine.Name, err)
			}
		}
	})
	f.Cleanup(func() { events.Stop(); done.Wait() })
}

func (f *fixture) scale(replicas int32) {
	f.Helper()
	patch := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
	deployment := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "workers"}}
	if err := f.client.Patch(f.Context(), deployment, patch); err != nil {
		f.Fatal(err)
	}
}

// waitForReplicas waits until there are as many Machines as replicas, each with its infrastructure
// object, and all statuses agree.
func (f *fixture) waitForReplicas(replicas int) {
	f.Helper()
	eventually.NoProblem(f, "scaled", func() string { return f.replicasProblem(replicas) })
}

func (f *fixture) replicasProblem(replicas int) string {
	var machineNames, infraNames []string
	machines := &clusterv1.MachineList{}
	infra := &unstructured.UnstructuredList{}
	infra.SetAPIVersion(providerGroup + "/v1")
	infra.SetKind("MemoryMachineList")
	sets := &clusterv1.MachineSetList{}
	deployment := &clusterv1.MachineDeployment{}
	for _, err := range []error{
		f.client.List(f.Context(), machines, client.InNamespace(f.namespace)),
		f.client.List(f.Context(), infra, client.InNamespace(f.namespace)),
		f.client.List(f.Context(), sets, client.InNamespace(f.namespace)),
		f.client.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: "workers"}, deployment),
	} {
		if err != nil {
			return err.Error()
		}
	}
	for _, machine := range machines.Items {
		machineNames = append(machineNames, machine.Name)
	}
	for _, object := range infra.Items {
		infraNames = append(infraNames, object.GetName())
	}
	slices.Sort(machineNames)
	slices.Sort(infraNames)
	count := deployment.Status.Replicas
	switch {
	case len(machineNames) != replicas:
		return fmt.Sprintf("%d Machines exist: %v", len(machineNames), machineNames)
	case !slices.Equal(machineNames, infraNames):
		return "Machines and infrastructure differ: " + cmp.Diff(machineNames, infraNames)
	case len(sets.Items) != 1:
		return fmt.Sprintf("%d MachineSets exist", len(sets.Items))
	case sets.Items[0].Status.Replicas == nil || *sets.Items[0].Status.Replicas != int32(replicas):
		return fmt.Sprintf("the MachineSet has the status %+v", sets.Items[0].Status)
	case count == nil || *count != int32(replicas):
		return fmt.Sprintf("the MachineDeployment has the status %+v", deployment.Status)
	case deployment.Status.ObservedGeneration != deployment.Generation:
		return "the status of the MachineDeployment is outdated"
	}
	return ""
}

// countMachines counts created Machines and the highest number that existed at once. Terminating
// Machines count, because they still have a host.
func (f *fixture) countMachines() (created func() int, most func() int) {
	f.Helper()
	events, err := f.client.Watch(context.Background(), &clusterv1.MachineList{}, client.InNamespace(f.namespace))
	if err != nil {
		f.Fatal(err)
	}
	var mu sync.Mutex
	existing, ever, highest := map[string]bool{}, 0, 0
	var done sync.WaitGroup
	done.Go(func() {
		for event := range events.ResultChan() {
			machine, ok := event.Object.(*clusterv1.Machine)
			if !ok {
				continue
			}
			mu.Lock()
			if event.Type == watch.Added {
				ever++
			}
			if event.Type == watch.Deleted {
				delete(existing, string(machine.UID))
			} else {
				existing[string(machine.UID)] = true
			}
			highest = max(highest, len(existing))
			mu.Unlock()
		}
	})
	f.Cleanup(func() { events.Stop(); done.Wait() })
	read := func(value *int) func() int {
		return func() int { mu.Lock(); defer mu.Unlock(); return *value }
	}
	return read(&ever), read(&highest)
}

func (f *fixture) waitForClusterClaim() {
	f.Helper()
	eventually.NoProblem(f, "the Cluster has its infrastructure", func() string {
		cluster := &clusterv1.Cluster{}
		if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: "demo"}, cluster); err != nil {
			return err.Error()
		}
		provisioned := cluster.Status.Initialization.InfrastructureProvisioned
		if cluster.Spec.ControlPlaneEndpoint.Host != "192.0.2.1" || provisioned == nil || !*provisioned {
			return fmt.Sprintf("the Cluster has the endpoint %v and status %+v", cluster.Spec.ControlPlaneEndpoint, cluster.Status)
		}
		return ""
	})
}

func (f *fixture) activeMachines() []clusterv1.Machine {
	f.Helper()
	return slices.DeleteFunc(f.listMachines(), func(m clusterv1.Machine) bool { return m.DeletionTimestamp != nil })
}

// waitForWorkers waits until the status of the Cluster counts the given number of workers.
func (f *fixture) waitForWorkers(count int32) {
	f.Helper()
	eventually.NoProblem(f, "the workers are counted", func() string {
		cluster := &clusterv1.Cluster{}
		if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: "demo"}, cluster); err != nil {
			return err.Error()
		}
		if workers := cluster.Status.Workers; workers == nil || workers.Replicas == nil || *workers.Replicas != count {
			return fmt.Sprintf("the Cluster has the worker status %+v", workers)
		}
		return ""
	})
}

// patchDeployment applies a merge patch to the MachineDeployment, as a user does.
func (f *fixture) patchDeployment(merge string) {
	f.Helper()
	deployment := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "workers"}}
	if err := f.client.Patch(f.Context(), deployment, client.RawPatch("application/merge-patch+json", []byte(merge))); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) listMachines() []clusterv1.Machine {
	f.Helper()
	machines := &clusterv1.MachineList{}
	if err := f.client.List(f.Context(), machines, client.InNamespace(f.namespace)); err != nil {
		f.Fatal(err)
	}
	return machines.Items
}

func (f *fixture) machineSet() *clusterv1.MachineSet {
	f.Helper()
	sets := &clusterv1.MachineSetList{}
	if err := f.client.List(f.Context(), sets, client.InNamespace(f.namespace)); err != nil {
		f.Fatal(err)
	}
	if len(sets.Items) != 1 {
		return &clusterv1.MachineSet{}
	}
	return &sets.Items[0]
}

func (f *fixture) deleteCluster(name string) {
	f.Helper()
	if err := f.client.Delete(f.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: name}}); err != nil {
		f.Fatal(err)
	}
}

// waitForDeletion waits until an object is gone.
func (f *fixture) waitForDeletion(object client.Object) {
	f.Helper()
	eventually.NoProblem(f, "deleted", func() string {
		if err := f.client.Get(f.Context(), client.ObjectKeyFromObject(object), object); !apierrors.IsNotFound(err) {
			return fmt.Sprintf("%T %s still exists: %v", object, object.GetName(), err)
		}
		return ""
	})
}
