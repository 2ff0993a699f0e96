// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Delete deletes an object, or sets its deletion timestamp if it has finalizers. Dependents are left to
// the garbage collector.
func (s *Store) Delete(_ context.Context, obj client.Object, options ...client.DeleteOption) error {
	opts := client.DeleteOptions{}
	opts.ApplyOptions(options)
	kind, err := s.GroupVersionKindFor(obj)
	if err != nil {
		return err
	}
	existing := s.Find(kind.GroupKind(), client.ObjectKeyFromObject(obj))
	if existing == nil {
		return apierrors.NewNotFound(groupResource(kind), obj.GetName())
	}
	preconditions := ptr.Deref(opts.Preconditions, metav1.Preconditions{})
	if preconditions.UID != nil && *preconditions.UID != existing.GetUID() {
		return apierrors.NewConflict(groupResource(kind), obj.GetName(), fmt.Errorf("the UID is %s and not %s", existing.GetUID(), *preconditions.UID))
	}
	if preconditions.ResourceVersion != nil && *preconditions.ResourceVersion != existing.GetResourceVersion() {
		return apierrors.NewConflict(groupResource(kind), obj.GetName(), errors.New("it has been changed"))
	}
	if preconditions.ResourceVersion != nil && len(existing.GetFinalizers()) > 0 {
		if remaining, _ := deletionFinalizers(existing.GetFinalizers(), opts.PropagationPolicy); len(remaining) == 0 {
			// If the server itself removes the last finalizers, it then compares the version again and
			// fails.
			return apierrors.NewConflict(groupResource(kind), obj.GetName(), errors.New("its finalizers have been changed"))
		}
	}
	s.deleteWithPolicy(existing, opts.PropagationPolicy)
	return nil
}

// Remove removes an object without regard to finalizers.
func (s *Store) Remove(object *unstructured.Unstructured) {
	s.resourceVersion++
	kind, key := object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object)
	before := s.objects[kind][key]
	delete(s.objects[kind], key)
	if before != nil {
		s.notify(kind, key, before, nil)
	}
}

// deleteWithPolicy deletes an object, or sets its deletion timestamp if it has finalizers. The policy
// may add one for the garbage collector.
func (s *Store) deleteWithPolicy(existing *unstructured.Unstructured, policy *metav1.DeletionPropagation) {
	finalizers, changed := deletionFinalizers(existing.GetFinalizers(), policy)
	switch {
	case len(finalizers) == 0:
		s.Remove(existing)
	case changed || existing.GetDeletionTimestamp() == nil:
		going := shallowCopy(existing)
		going.SetFinalizers(finalizers)
		if existing.GetDeletionTimestamp() == nil {
			now, none := s.Now(), int64(0)
			going.SetDeletionTimestamp(&now)
			going.SetDeletionGracePeriodSeconds(&none)
			if existing.GetGeneration() > 0 {
				going.SetGeneration(existing.GetGeneration() + 1)
			}
		}
		s.save(going)
	}
}

// deletionFinalizers returns the finalizers of an object after a delete request, including the one that
// the policy sets for the garbage collector.
func deletionFinalizers(finalizers []string, policy *metav1.DeletionPropagation) (result []string, changed bool) {
	if policy == nil {
		return finalizers, false
	}
	result = slices.DeleteFunc(slices.Clone(finalizers), func(one string) bool {
		return one == metav1.FinalizerOrphanDependents || one == metav1.FinalizerDeleteDependents
	})
	switch *policy {
	case metav1.DeletePropagationOrphan:
		result = append(result, metav1.FinalizerOrphanDependents)
	case metav1.DeletePropagationForeground:
		result = append(result, metav1.FinalizerDeleteDependents)
	}
	return result, !slices.Equal(slices.Sorted(slices.Values(result)), slices.Sorted(slices.Values(finalizers)))
}
