// SPDX-License-Identifier: Apache-2.0

package owners

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

func TestClaimTemplates(t *testing.T) {
	other := []metav1.OwnerReference{{Kind: "Cluster", UID: "other"}}
	for name, test := range map[string]struct {
		kind    string
		owners  []metav1.OwnerReference
		paused  bool
		actions int
	}{
		"used twice":           {kind: "RackMachineTemplate", actions: 1},
		"no template":          {kind: "RackMachine"},
		"paused":               {kind: "RackMachineTemplate", paused: true},
		"paused and in danger": {kind: "RackMachineTemplate", paused: true, owners: other, actions: 1},
		"used by a fleet":      {kind: "RackMachineTemplate", owners: slices.Repeat(other, maxOwners)},
	} {
		template := &contract.Object{Unstructured: &unstructured.Unstructured{}}
		template.SetKind(test.kind)
		template.SetOwnerReferences(test.owners)
		got := ClaimTemplates(clusterv1.GroupVersion.WithKind("Cluster"), &metav1.ObjectMeta{UID: "own"}, test.paused, []*contract.Object{template, template})
		if len(got) != test.actions {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestVersionsOfProvidersStay(t *testing.T) {
	for kind, version := range map[string]string{
		"Machine": "cluster.x-k8s.io/v1beta1", "TalosControlPlane": "controlplane.cluster.x-k8s.io/v1alpha3", "Cluster": "example.com/v1alpha1", "Secret": "v1",
	} {
		if got := ServedVersion(metav1.OwnerReference{APIVersion: version, Kind: kind}); got != version {
			t.Errorf("%s %s becomes %s", kind, version, got)
		}
	}
}
