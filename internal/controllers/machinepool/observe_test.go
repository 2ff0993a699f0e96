// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"context"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// emptyCache shows the CRD of a provider, and none of its objects.
type emptyCache struct {
	engine.Reader
	server client.Reader
}

func (c emptyCache) APIReader() client.Reader { return c.server }

func (emptyCache) Get(_ context.Context, _ client.ObjectKey, crd client.Object, _ ...client.GetOption) error {
	crd.SetLabels(map[string]string{clusterv1.GroupVersion.String(): "v1"})
	return nil
}

func (emptyCache) Contract(_ context.Context, _ string, ref contract.Ref, _ string) (*contract.Object, error) {
	return nil, apierrors.NewNotFound(schema.GroupResource{}, ref.Name)
}

// No pool lists a host before it has a provider ID, so only the API server can show that a moved one exists.
func TestUncachedInfraMachineKeepsItsMachine(t *testing.T) {
	host := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "example.com/v1", "kind": "Host", "metadata": map[string]any{"name": "moved"}}}
	s := Snapshot{Pool: &clusterv1.MachinePool{ObjectMeta: metav1.ObjectMeta{UID: "pool"}}}
	for _, name := range []string{"gone", "moved"} {
		s.Machines = append(s.Machines, &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{Name: name, OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Pool, true)}},
			Spec:       clusterv1.MachineSpec{InfrastructureRef: reference{APIGroup: "example.com", Kind: "Host", Name: name}},
		})
	}
	found, err := observeInfraMachines(t.Context(), emptyCache{server: fake.NewClientBuilder().WithObjects(host).Build()}, s)
	s.InfraMachines = plan.Observed(found, err, s.Now)
	if deletes := retiredMachineDeletes(newState(s)); len(deletes) != 1 || deletes[0].Target().Name != "gone" {
		t.Errorf("got %v and error %v, want the deletion of Machine gone", deletes, err)
	}
}
