// SPDX-License-Identifier: Apache-2.0

package clusterresourceset_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterresourceset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/engine/workload/workloadtest"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// testEnv is a management cluster that is also its own workload cluster and runs both controllers.
type testEnv struct {
	*testing.T
	client client.Client
}

func newTestEnv(t *testing.T) testEnv {
	t.Helper()
	server := workloadtest.Start(t)
	config, err := workload.RESTConfig(server.Kubeconfig())
	if err != nil {
		t.Fatal(err)
	}
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, apiextensionsv1.AddToScheme, clusterv1.AddToScheme, addonsv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	w := testEnv{T: t}
	if w.client, err = client.New(config, client.Options{Scheme: scheme}); err != nil {
		t.Fatal(err)
	}
	w.eventually("namespace default", func() bool {
		return w.client.Get(t.Context(), client.ObjectKey{Name: "default"}, &corev1.Namespace{}) == nil
	})
	if _, err := envtest.InstallCRDs(config, envtest.CRDInstallOptions{Paths: []string{"../../../deploy/crds"}, Scheme: scheme, ErrorIfPathMissing: true}); err != nil {
		t.Fatal(err)
	}
	manager, err := ctrl.NewManager(config, ctrl.Options{Scheme: scheme, Logger: testr.New(t), Metrics: metricsserver.Options{BindAddress: "0"}})
	if err != nil {
		t.Fatal(err)
	}
	connections := workload.New(workload.Options{Secrets: manager.GetAPIReader(), Clusters: manager.GetCache(), Log: manager.GetLogger()})
	if err := manager.Add(connections); err != nil {
		t.Fatal(err)
	}
	e := engine.New(manager, engine.Options{Workloads: connections})
	for _, err := range []error{engine.Add(e, clusterresourceset.Controller()), engine.Add(e, clusterresourceset.BindingController())} {
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- manager.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("manager: %v", err)
		}
	})
	w.create(credentials.KubeconfigSecret("default", "demo", server.Kubeconfig()))
	return w
}

func (w testEnv) eventually(what string, holds func() bool) {
	w.Helper()
	deadline := time.After(2 * time.Minute)
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-deadline:
			w.Fatalf("not within two minutes: %s", what)
		case <-ticker.C:
		}
	}
}

func (w testEnv) create(object client.Object) {
	w.Helper()
	if err := w.client.Create(w.Context(), object); err != nil {
		w.Fatal(err)
	}
}

// createSet creates a set with one ConfigMap that contains the manifest.
func (w testEnv) createSet(name, manifest string) *addonsv1.ClusterResourceSet {
	w.Helper()
	w.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Data: map[string]string{"manifest.yaml": manifest}})
	set := &addonsv1.ClusterResourceSet{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: addonsv1.ClusterResourceSetSpec{
		ClusterSelector: metav1.LabelSelector{MatchLabels: map[string]string{"cni": "default"}},
		Resources:       []addonsv1.ResourceRef{{Kind: "ConfigMap", Name: name}},
	}}
	w.create(set)
	return set
}

// appliedCondition returns nil if the condition is not set yet.
func (w testEnv) appliedCondition(name string) *metav1.Condition {
	w.Helper()
	set := &addonsv1.ClusterResourceSet{}
	if err := w.client.Get(w.Context(), client.ObjectKey{Namespace: "default", Name: name}, set); err != nil {
		w.Fatal(err)
	}
	return conditions.Find(set.Status.Conditions, addonsv1.ResourcesAppliedCondition)
}

func (w testEnv) isGone(object client.Object) bool {
	return apierrors.IsNotFound(w.client.Get(w.Context(), client.ObjectKeyFromObject(object), object))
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
	w.create(cluster)
	refused := w.createSet("a-refused", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x, namespace: nowhere}\n")
	unserved := w.createSet("b-unserved", "apiVersion: example.org/v1\nkind: Thing\nmetadata: {name: thing}\n")
	good := w.createSet("c-good", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: brought, namespace: default}\n")
	cluster.Status.Initialization.ControlPlaneInitialized = new(true)
	if err := w.client.Status().Update(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	says := func(set, text string) func() bool {
		return func() bool {
			condition := w.appliedCondition(set)
			return condition != nil && condition.Status == metav1.ConditionFalse && strings.Contains(condition.Message, text)
		}
	}
	w.eventually("the valid set is applied despite the others", func() bool {
		condition := w.appliedCondition("c-good")
		return condition != nil && condition.Status == metav1.ConditionTrue
	})
	w.eventually("the refused set reports the cause", says("a-refused", `namespaces "nowhere" not found`))
	w.eventually("the set with an unknown kind reports it", says("b-unserved", "does not serve Thing.example.org"))

	binding := &addonsv1.ClusterResourceSetBinding{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
	for _, set := range []*addonsv1.ClusterResourceSet{good, unserved} {
		if err := w.client.Delete(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		w.eventually("set "+set.Name+" is deleted", func() bool { return w.isGone(set) })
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
	if err := w.client.Delete(t.Context(), refused); err != nil {
		t.Fatal(err)
	}
	w.eventually("the last set is deleted", func() bool { return w.isGone(refused) })
	w.eventually("the binding is deleted", func() bool { return w.isGone(binding) })
	if err := w.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "brought"}, &corev1.ConfigMap{}); err != nil {
		t.Errorf("the applied object must stay: %v", err)
	}
}
