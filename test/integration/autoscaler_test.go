// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"fmt"
	"testing"
	"time"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
)

// scaleAs sets the replicas through the scale subresource, as kubectl scale and the autoscaler do.
func (f *fixture) scaleAs(manager string, replicas int32) {
	f.Helper()
	deployment := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "workers"}}
	scale := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: replicas}}
	if err := f.client.SubResource("scale").Update(f.Context(), deployment, client.WithSubResourceBody(scale), client.FieldOwner(manager)); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) specReplicas() int32 {
	f.Helper()
	deployment := &clusterv1.MachineDeployment{}
	if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: "workers"}, deployment); err != nil {
		f.Fatal(err)
	}
	return *deployment.Spec.Replicas
}

// With the annotations of the autoscaler, the last requested number of replicas counts, whatever client
// and kind of request set it, including zero.
func TestAutoscalerBounds(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	stop := startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(2)
	bounds := func(low, high int) string {
		return fmt.Sprintf(`{"metadata": {"annotations": {%q: "%d", %q: "%d"}}}`, clusterv1.AutoscalerMinSizeAnnotation, low, clusterv1.AutoscalerMaxSizeAnnotation, high)
	}
	f.patchDeployment(bounds(0, 4))
	stays := func(replicas int32) {
		t.Helper()
		eventually.NoProblem(t, "scaled", func() string {
			if problem := f.replicasProblem(int(replicas)); problem != "" {
				return fmt.Sprintf("spec.replicas is %d, want %d: %s", f.specReplicas(), replicas, problem)
			}
			return ""
		})
		time.Sleep(time.Second)
		if got := f.specReplicas(); got != replicas {
			t.Fatalf("%d replicas were requested, but spec.replicas is %d", replicas, got)
		}
	}
	for _, replicas := range []int32{0, 2, 0, 1, 0, 1, 3, 1, 0} {
		f.scaleAs("kubectl", replicas)
		stays(replicas)
	}
	stop()
	startControllers(t, &transport{}, f.namespace)
	stays(0)
	f.scaleAs("cluster-autoscaler", 1)
	stays(1)
	f.patchDeployment(`{"spec": {"replicas": 0}}`)
	stays(0)
	f.patchDeployment(bounds(2, 4))
	stays(0)
	f.scaleAs("kubectl", 1)
	stays(1)
}

// If a manifest no longer contains spec.replicas, the autoscaler controls it: the value stays, within
// the bounds. A new object starts with the lower bound.
func TestReplicasRemovedFromManifest(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 1)
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(1)
	deployment := &unstructured.Unstructured{}
	deployment.SetGroupVersionKind(clusterv1.GroupVersion.WithKind("MachineDeployment"))
	if err := f.client.Get(t.Context(), client.ObjectKey{Namespace: f.namespace, Name: "workers"}, deployment); err != nil {
		t.Fatal(err)
	}
	if err := f.client.Delete(t.Context(), deployment); err != nil {
		t.Fatal(err)
	}
	f.waitForDeletion(deployment.DeepCopy())
	apply := func(manager string, replicas int64) {
		t.Helper()
		stated := &unstructured.Unstructured{Object: map[string]any{"spec": deployment.DeepCopy().Object["spec"]}}
		stated.SetGroupVersionKind(deployment.GroupVersionKind())
		stated.SetNamespace(f.namespace)
		stated.SetName("workers")
		stated.SetAnnotations(map[string]string{clusterv1.AutoscalerMinSizeAnnotation: "2", clusterv1.AutoscalerMaxSizeAnnotation: "4"})
		unstructured.RemoveNestedField(stated.Object, "spec", "replicas")
		if replicas >= 0 {
			_ = unstructured.SetNestedField(stated.Object, replicas, "spec", "replicas")
		}
		if err := f.client.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(stated), client.FieldOwner(manager), client.ForceOwnership); err != nil {
			t.Fatal(err)
		}
	}
	reaches := func(what string, replicas int32) {
		t.Helper()
		eventually.NoProblem(t, "scaled", func() string {
			if got := f.specReplicas(); got != replicas {
				return fmt.Sprintf("%s: spec.replicas is %d, want %d", what, got, replicas)
			}
			return ""
		})
		f.waitForReplicas(int(replicas))
	}
	apply("git", -1)
	reaches("new", 2)
	apply("git", 3)
	reaches("stated", 3)
	apply("person", 3)
	apply("git", -1)
	reaches("removed by one of two managers", 3)
	apply("person", -1)
	reaches("removed by both managers", 3)
	apply("git", 1)
	reaches("applied below the bounds", 1)
	f.scaleAs("kubectl", 0)
	reaches("scaled to zero", 0)
	apply("git", -1)
	reaches("removed after scaling to zero", 0)
	for _, replicas := range []int32{3, 1} {
		f.scaleAs("kubectl", replicas)
		f.waitForReplicas(int(replicas))
		time.Sleep(time.Second)
		reaches("scaled while no manager owns the field", replicas)
	}
}
