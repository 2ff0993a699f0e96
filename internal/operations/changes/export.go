// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// cleanExport turns an object that was saved from the server into a manifest. It reports whether the object has changed since, other
// than in its status, so that the write could undo a change.
func (w *Write) cleanExport() (stale bool) {
	saved, live := w.Object, w.before
	if saved.GetUID() == "" {
		return false
	}
	stale = live == nil || live.GetUID() != saved.GetUID()
	switch {
	case stale:
		// The garbage collector would delete an object whose owners are gone.
		saved.SetOwnerReferences(nil)
		saved.SetFinalizers(nil)
	case saved.GetResourceVersion() == "": // as with kubectl, its removal asks to overwrite
	case saved.GetGeneration() > 0:
		stale = saved.GetGeneration() != live.GetGeneration()
	default:
		stale = saved.GetResourceVersion() != live.GetResourceVersion()
	}
	dropServerFields(saved)
	listing.DropState(saved)
	return stale
}

func dropServerFields(object *unstructured.Unstructured) {
	delete(object.Object, "status")
	for _, field := range []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"} {
		unstructured.RemoveNestedField(object.Object, "metadata", field)
	}
}
