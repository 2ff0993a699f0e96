// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// The RBAC rules and the events of a controller follow from its inputs.
func TestUndeclaredReadsAreRejected(t *testing.T) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "subject"}}
	env := newTestEnv(t, Options{}, nil, nil, testMachine(), secret, testConfigMap("subject"))
	env.reconciler.uncachedKinds[secretKind.GroupKind()] = true
	reader := &reader{Reader: env.cache, reconciler: env.reconciler, key: subjectKey}
	metadata := &metav1.PartialObjectMetadata{}
	metadata.SetGroupVersionKind(configMapKind)
	for _, test := range []struct {
		name  string
		read  func() error
		valid bool
	}{
		{"watched kind", func() error { return reader.Get(t.Context(), subjectKey, &corev1.ConfigMap{}) }, true},
		{"list of a watched kind", func() error { return reader.List(t.Context(), &corev1.ConfigMapList{}) }, true},
		{"undeclared kind", func() error { return reader.Get(t.Context(), subjectKey, &corev1.Pod{}) }, false},
		{"list of an undeclared kind", func() error { return reader.List(t.Context(), &corev1.PodList{}) }, false},
		{"uncached kind from the cache", func() error { return reader.Get(t.Context(), subjectKey, &corev1.Secret{}) }, false},
		{"uncached kind", func() error { return reader.APIReader().Get(t.Context(), subjectKey, &corev1.Secret{}) }, true},
		{"watched kind from the API server", func() error { return reader.APIReader().Get(t.Context(), subjectKey, testMachine()) }, true},
		{"undeclared kind from the API server", func() error { return reader.APIReader().List(t.Context(), &corev1.PodList{}) }, false},
		{"metadata", func() error { return reader.Get(t.Context(), subjectKey, metadata) }, true},
	} {
		err := test.read()
		if valid := err == nil; valid != test.valid || !valid && !strings.Contains(err.Error(), "does not declare") {
			t.Errorf("%s: the read returns %v, want success: %t", test.name, err, test.valid)
		}
	}
}

var secretKind = corev1.SchemeGroupVersion.WithKind("Secret")

func TestKeysWhere(t *testing.T) {
	match, other := testMachine(), testMachine()
	match.Name, other.Name = "match", "other"
	reader := fake.NewClientBuilder().WithScheme(testScheme()).WithObjects(match, other).Build()
	keys := KeysWhere(t.Context(), reader, &clusterv1.MachineList{}, func(m client.Object) bool { return m.GetName() == "match" }, client.InNamespace("default"))
	if len(keys) != 1 || keys[0].Name != "match" {
		t.Errorf("keys %v, want the one that matches", keys)
	}
}

func TestCopySharingManagedFields(t *testing.T) {
	cached := map[string]any{"metadata": map[string]any{"managedFields": []any{"m"}, "labels": map[string]any{"a": "b"}}, "spec": map[string]any{"c": "d"}}
	want, copied := fmt.Sprint(cached), copySharingManagedFields(cached)
	got := fmt.Sprint(copied)
	unstructured.RemoveNestedField(copied, "metadata", "labels", "a")
	unstructured.RemoveNestedField(copied, "metadata", "managedFields")
	unstructured.RemoveNestedField(copied, "spec", "c")
	if got != want || fmt.Sprint(cached) != want {
		t.Errorf("the copy was %s and the cache has %v, want %s", got, cached, want)
	}
}
