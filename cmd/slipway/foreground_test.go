// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// With Kubernetes' own garbage collector, foreground deletion deletes all dependents and leaves nothing.
func TestForegroundDeletion(t *testing.T) {
	t.Parallel()
	f := startTestManagement(t)
	cluster := &clusterv1.Cluster{ObjectMeta: f.meta("memory")}
	controlPlane := &controlplanev1.KubeadmControlPlane{ObjectMeta: f.meta("memory-control-plane")}
	workers := &clusterv1.MachineDeployment{ObjectMeta: f.meta("memory-workers")}

	version := f.applyExample()
	f.waitUntil("made", func() string { return f.availabilityProblem(3, 2, version) })
	f.deleteAndWait(controlPlane, metav1.DeletePropagationOrphan)
	f.apply("../../examples/memory.yaml") // the control plane has no time to adopt its Machines
	f.deleteAndWait(cluster, metav1.DeletePropagationForeground)
	f.waitUntil("all deleted", f.remainingObjects)
	f.waitUntil("templates collected", f.ownedTemplates)

	// Orphaned Secrets do not block the next cluster with the same name.
	f.apply("../../examples/memory.yaml")
	f.waitUntil("created again", func() string { return f.availabilityProblem(3, 2, version) })
	for _, owner := range []client.Object{workers, controlPlane, cluster} {
		f.deleteAndWait(owner, metav1.DeletePropagationForeground)
	}
	f.waitUntil("all deleted again", f.remainingObjects)
}

func (f *testManagement) deleteAndWait(object client.Object, policy metav1.DeletionPropagation) {
	f.Helper()
	if err := f.client.Delete(f.Context(), object, client.PropagationPolicy(policy)); err != nil {
		f.Fatal(err)
	}
	f.waitUntil(fmt.Sprintf("%T deleted with policy %s", object, policy), func() string {
		if err := f.client.Get(f.Context(), client.ObjectKeyFromObject(object), object); !apierrors.IsNotFound(err) {
			return fmt.Sprintf("it exists with finalizers %v: %v", object.GetFinalizers(), err)
		}
		return ""
	})
}
