// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// With Kubernetes' own garbage collector, owners that were deleted with --cascade=orphan and created again adopt their
// machines.
func TestOrphanedMachinesAreAdopted(t *testing.T) {
	t.Parallel()
	f := startTestManagement(t)
	version := f.applyExample()
	f.waitUntil("made", func() string { return f.availabilityProblem(3, 2, version) })
	before, err := f.nodeUIDs()
	if err != nil {
		t.Fatal(err)
	}
	machines := f.machineUIDs()
	for _, owner := range []client.Object{
		&clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "memory"}},
		&clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Name: "memory-workers"}},
		&controlplanev1.KubeadmControlPlane{ObjectMeta: metav1.ObjectMeta{Name: "memory-control-plane"}},
	} {
		name := fmt.Sprintf("%T", owner)
		owner.SetNamespace(f.namespace)
		if err := f.client.Delete(t.Context(), owner, client.PropagationPolicy(metav1.DeletePropagationOrphan)); err != nil {
			t.Fatal(err)
		}
		f.waitUntil(name+" deleted", func() string {
			if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(owner), owner); !apierrors.IsNotFound(err) {
				return fmt.Sprintf("it exists with finalizers %v: %v", owner.GetFinalizers(), err)
			}
			return ""
		})
		f.apply("../../examples/memory.yaml")
		f.waitUntil(name+" adopts its machines", func() string {
			workers := &clusterv1.MachineDeployment{}
			if err := f.client.Get(t.Context(), f.key("memory-workers"), workers); err != nil {
				return err.Error()
			}
			if upToDate := workers.Status.UpToDateReplicas; upToDate == nil || *upToDate != 2 {
				return fmt.Sprintf("up-to-date workers: %v", upToDate)
			}
			return f.availabilityProblem(3, 2, version)
		})
		if diff := cmp.Diff(machines, f.machineUIDs()); diff != "" {
			t.Fatalf("%s: Machines were replaced (-before +after):\n%s", name, diff)
		}
		if after, err := f.nodeUIDs(); err != nil || cmp.Diff(before, after) != "" {
			t.Fatalf("%s: nodes were replaced, error %v:\n%s", name, err, cmp.Diff(before, after))
		}
	}
}

// machineUIDs returns the UIDs of the infrastructure cluster, MachineSets, Machines and infrastructure machines.
func (f *testManagement) machineUIDs() map[string]types.UID {
	f.Helper()
	uids := map[string]types.UID{}
	for _, list := range []client.ObjectList{&clusterv1.MachineSetList{}, &clusterv1.MachineList{}, &infrav1.DevMachineList{}, &infrav1.DevClusterList{}} {
		if err := f.list(list); err != nil {
			f.Fatal(err)
		}
		err := meta.EachListItem(list, func(item runtime.Object) error {
			object, ok := item.(client.Object)
			if !ok {
				return fmt.Errorf("%T is not an object", item)
			}
			uids[fmt.Sprintf("%T %s", object, object.GetName())] = object.GetUID()
			return nil
		})
		if err != nil {
			f.Fatal(err)
		}
	}
	return uids
}
