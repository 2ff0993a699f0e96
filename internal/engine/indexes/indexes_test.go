// SPDX-License-Identifier: Apache-2.0

package indexes

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestClusterNames(t *testing.T) {
	owner := []metav1.OwnerReference{{APIVersion: clusterv1.GroupVersion.String(), Kind: "Cluster", Name: "owner"}}
	labels := map[string]string{clusterv1.ClusterNameLabel: "label"}
	for name, test := range map[string]struct {
		object client.Object
		want   []string
	}{
		"spec.clusterName": {&clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: clusterv1.MachineSpec{ClusterName: "spec"}}, []string{"spec"}},
		"label and owner":  {&bootstrapv1.KubeadmConfig{ObjectMeta: metav1.ObjectMeta{Labels: labels, OwnerReferences: owner}}, []string{"label", "owner"}},
	} {
		if got := clusterNames(test.object); !slices.Equal(got, test.want) {
			t.Errorf("%s: indexed as %q, want %q", name, got, test.want)
		}
	}
}

func TestReferencedNames(t *testing.T) {
	machine := &clusterv1.Machine{}
	machine.Spec.InfrastructureRef.Name, machine.Spec.Bootstrap.ConfigRef.Name = "a", "b"
	if got := referencedNames(machine); !slices.Equal(got, []string{"b", "a"}) {
		t.Errorf("indexed as %q", got)
	}
	machine.Spec.Bootstrap.ConfigRef.Name = "a"
	if got := referencedNames(machine); !slices.Equal(got, []string{"a"}) {
		t.Errorf("one name is indexed as %q", got)
	}
	if isClusterAPI(corev1.SchemeGroupVersion.WithKind("Node").GroupKind()) || !isClusterAPI(bootstrapv1.GroupVersion.WithKind("KubeadmConfig").GroupKind()) {
		t.Error("the indexes must cover the kinds of Cluster API and no others")
	}
}
