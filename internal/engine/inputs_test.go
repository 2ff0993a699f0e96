// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOwnerKeys(t *testing.T) {
	object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", OwnerReferences: []metav1.OwnerReference{
		{APIVersion: "cluster.x-k8s.io/v1beta1", Kind: "Machine", Name: "older-version"},
		{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "Machine", Name: "m"},
		{APIVersion: "other.io/v1", Kind: "Machine", Name: "other-group"},
		{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "Cluster", Name: "other-kind"},
		{APIVersion: "a/b/c", Kind: "Machine", Name: "nonsense"},
	}}}
	want := []Key{{Namespace: "ns", Name: "older-version"}, {Namespace: "ns", Name: "m"}}
	if diff := cmp.Diff(want, OwnerKeys(object, machineKind.GroupKind())); diff != "" {
		t.Errorf("owners (-want +got):\n%s", diff)
	}
}
