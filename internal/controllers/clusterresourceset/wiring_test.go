// SPDX-License-Identifier: Apache-2.0

package clusterresourceset_test

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterresourceset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
	"github.com/slipway-project/slipway/test/wiring"
)

// testEnv runs both controllers.
type testEnv struct{ *wiring.Env }

func newTestEnv(t *testing.T) testEnv {
	t.Helper()
	w := testEnv{wiring.New(t, servers.CRDs(t, "Cluster", "ClusterResourceSet", "ClusterResourceSetBinding")...)}
	w.Must(errors.Join(engine.Add(w.Engine, clusterresourceset.Controller()), engine.Add(w.Engine, clusterresourceset.BindingController())))
	w.Start()
	return w
}

// createSet creates a set with one ConfigMap that contains the manifest.
func (w testEnv) createSet(name, manifest string) *addonsv1.ClusterResourceSet {
	w.Helper()
	w.Create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Data: map[string]string{"manifest.yaml": manifest}})
	set := &addonsv1.ClusterResourceSet{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: addonsv1.ClusterResourceSetSpec{
		ClusterSelector: metav1.LabelSelector{MatchLabels: map[string]string{"cni": "default"}},
		Resources:       []addonsv1.ResourceRef{{Kind: "ConfigMap", Name: name}},
	}}
	w.Create(set)
	return set
}

// appliedCondition returns nil if the condition is not set yet.
func (w testEnv) appliedCondition(name string) *metav1.Condition {
	w.Helper()
	set := &addonsv1.ClusterResourceSet{}
	if err := w.Client.Get(w.Context(), client.ObjectKey{Namespace: "default", Name: name}, set); err != nil {
		w.Fatal(err)
	}
	return conditions.Find(set.Status.Conditions, addonsv1.ResourcesAppliedCondition)
}

func (w testEnv) isGone(object client.Object) bool {
	return apierrors.IsNotFound(w.Client.Get(w.Context(), client.ObjectKeyFromObject(object), object))
}

// TestBindingLifecycle uses a real API server because its managedFields separate the creation of the binding
// from later updates.
func TestBindingLifecycle(t *testing.T) {
	w := newTestEnv(t)
	cluster := &clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", Labels: map[string]string{"cni": "default"}},
		Spec: clusterv1.ClusterSpec{
			InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerCluster", Name: "demo"},
		},
	}
	w.Create(cluster)
	refused := w.createSet("a-refused", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x, namespace: nowhere}\n")
	unserved := w.createSet("b-unserved", "apiVersion: example.org/v1\nkind: Thing\nmetadata: {name: thing}\n")
	good := w.createSet("c-good", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: brought, namespace: default}\n")
	cluster.Status.Initialization.ControlPlaneInitialized = new(true)
	if err := w.Client.Status().Update(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	says := func(set, text string) func() bool {
		return func() bool {
			condition := w.appliedCondition(set)
			return condition != nil && condition.Status == metav1.ConditionFalse && strings.Contains(condition.Message, text)
		}
	}
	eventually.True(w, "the valid set is applied despite the others", func() bool {
		condition := w.appliedCondition("c-good")
		return condition != nil && condition.Status == metav1.ConditionTrue
	})
	eventually.True(w, "the refused set reports the cause", says("a-refused", `namespaces "nowhere" not found`))
	eventually.True(w, "the set with an unknown kind reports it", says("b-unserved", "does not serve Thing in example.org/v1"))

	binding := &addonsv1.ClusterResourceSetBinding{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
	for _, set := range []*addonsv1.ClusterResourceSet{good, unserved} {
		if err := w.Client.Delete(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		eventually.True(w, "set "+set.Name+" is deleted", func() bool { return w.isGone(set) })
		if w.isGone(binding) {
			t.Fatalf("the binding was deleted with set %s although others are left", set.Name)
		}
		for _, entry := range binding.Spec.Bindings {
			if entry.ClusterResourceSetName == set.Name {
				t.Errorf("the binding still lists set %s", set.Name)
			}
		}
		for _, owner := range binding.OwnerReferences {
			if owner.UID == set.UID {
				t.Errorf("set %s still owns the binding", set.Name)
			}
		}
	}
	if err := w.Client.Delete(t.Context(), refused); err != nil {
		t.Fatal(err)
	}
	eventually.True(w, "the last set is deleted", func() bool { return w.isGone(refused) })
	eventually.True(w, "the binding is deleted", func() bool { return w.isGone(binding) })
	if err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "brought"}, &corev1.ConfigMap{}); err != nil {
		t.Errorf("the applied object must stay: %v", err)
	}
}
