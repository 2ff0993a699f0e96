// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// withFinalizer returns a function that claims a new machine, unless it is one in memory.
func withFinalizer(finalizer string) func(*unstructured.Unstructured) {
	return func(object *unstructured.Unstructured) {
		_, inMemory, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", "backend", "inMemory")
		if !inMemory && !slices.Contains(object.GetFinalizers(), finalizer) {
			object.SetFinalizers(append(object.GetFinalizers(), finalizer))
		}
	}
}
