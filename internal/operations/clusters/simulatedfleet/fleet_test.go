// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

func newObject(apiVersion, kind, namespace, name string, labels map[string]string) *unstructured.Unstructured {
	made := &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
	made.SetNamespace(namespace)
	made.SetName(name)
	made.SetLabels(labels)
	made.SetUID(types.UID("uid-" + name))
	return made
}

func newStore(t *testing.T, objects ...*unstructured.Unstructured) *apistore.Store {
	t.Helper()
	known := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(known), clusterv1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	store, err := apistore.New("", known, time.Now, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range objects {
		store.Load(object)
	}
	return store
}

func fleetIn(c client.Client) Fleet {
	return Fleet{Client: c, Name: "fleet", Clusters: 3, Wait: time.Minute, Progress: func(string) {}}
}

// completeClusters omits clusters with missing objects, and returns an error while the fleet is being deleted.
func TestCompleteClusters(t *testing.T) {
	const core = "cluster.x-k8s.io/v1beta2"
	ours := map[string]string{fleetLabel: "fleet"}
	workers := newObject(core, "MachineDeployment", "fleet", "fleet-00001-workers", nil)
	workers.Object["spec"] = map[string]any{"clusterName": "fleet-00001"}
	half := newObject(core, "Cluster", "fleet", "fleet-00002", ours)
	store := newStore(t, newObject(core, "Cluster", "fleet", "fleet-00001", ours), half, workers)
	whole, err := fleetIn(store).completeClusters(t.Context())
	if err != nil || len(whole) != 1 || !whole["fleet-00001"] {
		t.Errorf("got %v, %v", whole, err)
	}
	now := metav1.Now()
	half.SetDeletionTimestamp(&now)
	store.Load(half)
	if _, err := fleetIn(store).completeClusters(t.Context()); err == nil || !strings.Contains(err.Error(), "being deleted") {
		t.Errorf("a fleet that is being deleted: got error %v", err)
	}
}

// A fleet does not overwrite the clusters of other users in its namespace.
func TestCheckForeignClusters(t *testing.T) {
	const core = "cluster.x-k8s.io/v1beta2"
	store := newStore(t, newObject(core, "Cluster", "fleet", "fleet-00001", map[string]string{fleetLabel: "fleet"}), newObject(core, "Cluster", "fleet", "production", nil))
	if err := fleetIn(store).checkForeignClusters(t.Context()); err != nil {
		t.Errorf("with a foreign cluster of another name: %v", err)
	}
	store.Load(newObject(core, "Cluster", "fleet", "fleet-00003", nil))
	if err := fleetIn(store).checkForeignClusters(t.Context()); err == nil || !strings.Contains(err.Error(), "fleet-00003") {
		t.Errorf("with a foreign cluster of the same name: got error %v", err)
	}
}

// Only a namespace that was created for the fleet and has no other clusters is deleted.
func TestDeleteFleetNamespace(t *testing.T) {
	ours := map[string]string{fleetLabel: "fleet"}
	foreign := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "fleet", "production", nil)
	elsewhere := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "default", "production", nil)
	for _, test := range []struct {
		name      string
		labels    map[string]string
		cluster   *unstructured.Unstructured
		wantKept  string
		wantThere bool
	}{
		{"created for the fleet", ours, elsewhere, "", false},
		{"with a foreign cluster", ours, foreign, "it has 1 cluster", true},
		{"existed before", nil, elsewhere, "this command did not create it", true},
		{"created for another fleet", map[string]string{fleetLabel: "other"}, elsewhere, "this command did not create it", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			namespace := newObject("v1", "Namespace", "", "fleet", test.labels)
			store := newStore(t, namespace, test.cluster)
			kept, err := fleetIn(store).DeleteNamespace(t.Context())
			if err != nil || !strings.Contains(kept, test.wantKept) || (kept == "") != (test.wantKept == "") {
				t.Errorf("kept: got %q, %v; want %q", kept, err, test.wantKept)
			}
			err = store.Get(t.Context(), client.ObjectKey{Name: "fleet"}, namespace)
			if exists := err == nil; exists != test.wantThere {
				t.Errorf("the namespace exists: %t (%v)", exists, err)
			}
		})
	}
}

func TestDeletionSparesOtherClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const core = "cluster.x-k8s.io/v1beta2"
		foreign := newObject(core, "Cluster", "fleet", "production", nil)
		f := fleetIn(newStore(t, foreign, newObject(core, "Cluster", "fleet", "fleet-00001", map[string]string{fleetLabel: "fleet"})))
		if err := f.WaitUntilDeleted(t.Context()); err == nil || !strings.Contains(err.Error(), "not finished within") {
			t.Errorf("before the deletion, the wait returns %v", err)
		}
		clusters, err := f.List(t.Context())
		if err := errors.Join(err, f.Delete(t.Context(), clusters), f.WaitUntilDeleted(t.Context())); err != nil {
			t.Error(err)
		}
		if err := f.Client.Get(t.Context(), client.ObjectKeyFromObject(foreign), foreign); err != nil {
			t.Error(err)
		}
	})
}
