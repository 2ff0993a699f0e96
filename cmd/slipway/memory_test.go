// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// availabilityProblem returns the reason why the cluster is not Available with these machines.
func (f *testManagement) availabilityProblem(controlPlanes, workers int, version string) string {
	cluster := &clusterv1.Cluster{}
	if err := f.client.Get(f.Context(), f.key("memory"), cluster); err != nil {
		return err.Error()
	}
	machines := &clusterv1.MachineList{}
	if err := f.list(machines); err != nil {
		return err.Error()
	}
	if len(machines.Items) != controlPlanes+workers {
		return fmt.Sprintf("got %d Machines, want %d", len(machines.Items), controlPlanes+workers)
	}
	for _, machine := range machines.Items {
		if ready := conditions.Find(machine.Status.Conditions, clusterv1.AvailableCondition); machine.Spec.Version != version || ready == nil || ready.Status != metav1.ConditionTrue {
			return fmt.Sprintf("Machine %s has version %s: %+v", machine.Name, machine.Spec.Version, machine.Status.Conditions)
		}
	}
	if available := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); available == nil || available.Status != metav1.ConditionTrue {
		return fmt.Sprintf("the Cluster is not Available: %+v", cluster.Status.Conditions)
	}
	return ""
}

// nodeUIDs returns the UIDs of the cluster's nodes, read with its admin kubeconfig.
func (f *testManagement) nodeUIDs() (map[string]types.UID, error) {
	secret := &corev1.Secret{}
	if err := f.client.Get(f.Context(), f.key("memory-kubeconfig"), secret); err != nil {
		return nil, err
	}
	config, err := workload.RESTConfig(secret.Data["value"])
	if err != nil {
		return nil, err
	}
	c, err := client.New(config, client.Options{})
	if err != nil {
		return nil, err
	}
	list := &corev1.NodeList{}
	if err := c.List(f.Context(), list); err != nil {
		return nil, err
	}
	uids := map[string]types.UID{}
	for _, node := range list.Items {
		uids[node.Name] = node.UID
	}
	return uids, nil
}

// applyExample applies examples/memory.yaml and returns its Kubernetes version.
func (f *testManagement) applyExample() (version string) {
	f.Helper()
	f.apply("../../examples/memory.yaml")
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if err := f.client.Get(f.Context(), f.key("memory-control-plane"), controlPlane); err != nil {
		f.Fatal(err)
	}
	return controlPlane.Spec.Version
}

// A cluster in memory becomes Available, is scaled, upgraded, recovered by another process, and deleted, with all
// controllers and without a container engine.
func TestClusterInMemory(t *testing.T) {
	t.Parallel()
	f := startTestManagement(t)
	testClusterInMemory(f, testMaintenanceWindows, testChartsInMemory, testSnapshotsInMemory)
	testPoolInMemory(f)
}

func testClusterInMemory(f *testManagement, beforeUpgrade ...func(*testManagement)) {
	f.Helper()
	first := f.applyExample()
	f.waitUntil("made", func() string { return f.availabilityProblem(3, 2, first) })

	f.patch(&clusterv1.MachineDeployment{}, "memory-workers", `{"spec":{"replicas":4}}`)
	f.waitUntil("scaled", func() string { return f.availabilityProblem(3, 4, first) })

	// The next process restores the cluster from the objects in the management cluster.
	before, err := f.nodeUIDs()
	if err != nil {
		f.Fatal(err)
	}
	f.restartControllers()
	f.waitUntil("recovered", func() string {
		after, err := f.nodeUIDs()
		if err != nil {
			return err.Error()
		}
		return cmp.Diff(before, after)
	})
	f.waitUntil("still Available", func() string { return f.availabilityProblem(3, 4, first) })

	for _, test := range beforeUpgrade {
		test(f)
	}
	f.patch(&controlplanev1.KubeadmControlPlane{}, "memory-control-plane", `{"spec":{"version":"v1.37.1"}}`)
	f.patch(&clusterv1.MachineDeployment{}, "memory-workers", `{"spec":{"template":{"spec":{"version":"v1.37.1"}}}}`)
	f.waitUntil("upgraded", func() string { return f.availabilityProblem(3, 4, "v1.37.1") })

	if err := f.client.Delete(f.Context(), &clusterv1.Cluster{ObjectMeta: f.meta("memory")}); err != nil {
		f.Fatal(err)
	}
	f.waitUntil("deleted", f.remainingObjects)
}

// remainingObjects returns the first kind with objects; empty if all are deleted.
func (f *testManagement) remainingObjects() string {
	for _, list := range []client.ObjectList{
		&clusterv1.ClusterList{}, &controlplanev1.KubeadmControlPlaneList{}, &clusterv1.MachineDeploymentList{}, &clusterv1.MachineSetList{},
		&clusterv1.MachineList{}, &infrav1.DevMachineList{}, &infrav1.DevClusterList{}, &clusterv1.MachinePoolList{}, &infrav1.DevMachinePoolList{},
	} {
		if err := f.list(list); err != nil {
			return err.Error()
		}
		if left := meta.LenList(list); left > 0 {
			return fmt.Sprintf("%d remaining in %T", left, list)
		}
	}
	return ""
}

// ownedTemplates names a template of the example that has an owner. The garbage collector deletes it only after its Cluster is gone.
func (f *testManagement) ownedTemplates() string {
	for name, template := range map[string]client.Object{"memory": &infrav1.DevMachineTemplate{}, "memory-workers": &bootstrapv1.KubeadmConfigTemplate{}} {
		if err := f.client.Get(f.Context(), f.key(name), template); client.IgnoreNotFound(err) != nil || len(template.GetOwnerReferences()) > 0 {
			return fmt.Sprintf("%T has the owners %v (%v)", template, template.GetOwnerReferences(), err)
		}
	}
	return ""
}
