// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// The conversion of a state does not depend on the state before it, and leaves that one as it is.
func TestTypedAfterChanges(t *testing.T) {
	const ready = "{type: Ready, status: 'True', lastTransitionTime: '2026-01-02T03:04:05Z'}"
	states := []string{
		"{metadata: {}}",
		"{metadata: {generation: 1, labels: {a: b}, finalizers: [a, b]}, spec: {version: a, minReadySeconds: 1}, status: {conditions: [" + ready + "]}}",
		"{metadata: {generation: 2, labels: {a: c}, finalizers: [a, c]}, spec: {version: b, minReadySeconds: 2}, status: {conditions: [{type: Ready}]}}",
		"{metadata: {finalizers: [], deletionTimestamp: '2026-01-02T03:04:05Z'}, spec: {bootstrap: {dataSecretName: a}}, status: {conditions: [{}, " + ready + "]}}",
		"{metadata: {deletionTimestamp: '2026-01-02T03:04:06Z', managedFields: [{manager: a}]}, spec: {bootstrap: {dataSecretName: b}}, status: null}",
	}
	invalid := []string{"{metadata: {}, spec: {version: 1}}", "{metadata: {generation: a}}", "{metadata: {}, status: {conditions: [{lastTransitionTime: a}]}}"}
	parse := func(text string) *unstructured.Unstructured {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
			t.Fatal(err)
		}
		floatsToInts(object.Object)
		object.SetGroupVersionKind(machineKind)
		return object
	}
	s := newStore(t)
	for _, before := range states {
		for i, after := range append(states, invalid...) {
			s.ShareObjects()
			first, second := s.Typed(parse(before)), s.Typed(parse(after))
			if first == nil || (second != nil) != (i < len(states)) || s.FindMutated() != "" {
				t.Errorf("from %s to %s: %+v, %+v", before, after, first, second)
			}
		}
	}
}
