// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// checkOwners asks the API server whether the owners that an action adds still exist and are not being deleted.
// When an owner is deleted without its dependents, the garbage collector removes the owner references
// from them. A plan from a stale cache would restore a reference, and the dependent would be deleted
// with its owner.
func (r *reconciler) checkOwners(ctx context.Context, state *objectState, action plan.Action) error {
	for _, reference := range addedOwners(action) {
		if state.hasProof(reference.UID, r.engine.now()) {
			continue
		}
		owner := &metav1.PartialObjectMetadata{}
		owner.SetGroupVersionKind(schema.FromAPIVersionAndKind(reference.APIVersion, reference.Kind))
		err := r.engine.apiReader.Get(ctx, client.ObjectKey{Namespace: action.Target().Namespace, Name: reference.Name}, owner)
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("read %s %s, the owner of %s: %w", reference.Kind, reference.Name, action.Target(), err)
		}
		if err != nil || owner.UID != reference.UID || owner.DeletionTimestamp != nil {
			return fmt.Errorf("%w: %s %s, the owner of %s, is deleted", errObjectChanged, reference.Kind, reference.Name, action.Target())
		}
		state.readOwner = ownerProof{owner.UID, r.engine.now()}
	}
	return nil
}

// ownerProof is an answer of the API server that shows an owner that is not being deleted.
type ownerProof struct {
	uid types.UID
	at  time.Time
}

// ownerProofTTL makes a long plan notice the deletion of an owner.
const ownerProofTTL = 500 * time.Millisecond

// hasProof reports whether the current plan has just read or written an owner. Earlier answers and watches do not count:
// they can be older than the dependent in the snapshot. A plan begins without pending writes.
func (s *objectState) hasProof(owner types.UID, now time.Time) bool {
	for _, write := range slices.Backward(s.pendingWrites) {
		if write.uid == owner && now.Sub(write.sentAt) < ownerProofTTL {
			return write.alive
		}
	}
	return s.readOwner.uid == owner && now.Sub(s.readOwner.at) < ownerProofTTL
}

// addedOwners returns the owners that an action gives to an existing object of the management cluster.
func addedOwners(action plan.Action) (added []metav1.OwnerReference) {
	switch action := action.(type) {
	case plan.Apply:
		if !action.MayCreate && action.Subresource == "" && action.Cluster.Name == "" {
			return action.Object.GetOwnerReferences()
		}
	case plan.Patch:
		for _, operation := range action.Operations {
			if owner, ok := operation.Value.(metav1.OwnerReference); ok && operation.Op == "add" {
				added = append(added, owner)
			}
		}
	}
	return added
}

// checkDependents asks the API server whether an object that is to be deleted with its owner still has
// the owner reference. When an owner is deleted without its dependents, the garbage collector removes
// the references first and then the orphan finalizer. A cache may show only the latter change, and the
// plan would delete the orphans. It is enough to check one object, because the garbage collector updates
// all of them.
func (r *reconciler) checkDependents(ctx context.Context, owner client.Object, actions []plan.Action) error {
	if owner.GetDeletionTimestamp() == nil {
		return nil
	}
	for _, action := range actions {
		target := action.Target()
		cachedType, read := r.cachedType(target.GroupVersionKind)
		if _, deletes := action.(plan.Delete); !deletes || !read || target.Cluster.Name != "" {
			continue
		}
		key := client.ObjectKey{Namespace: target.Namespace, Name: target.Name}
		cached, ok := cachedType.DeepCopyObject().(client.Object)
		if !ok || r.engine.cache.Get(ctx, key, cached) != nil || !isOwnedBy(owner, cached) {
			continue
		}
		current := &metav1.PartialObjectMetadata{}
		current.SetGroupVersionKind(target.GroupVersionKind)
		switch err := r.engine.apiReader.Get(ctx, key, current); {
		case apierrors.IsNotFound(err):
			continue
		case err != nil:
			return fmt.Errorf("read %s before deleting it with its owner: %w", target, err)
		case !isOwnedBy(owner, current):
			return fmt.Errorf("%w: %s is no longer owned by %s", errObjectChanged, target, owner.GetName())
		}
		return nil
	}
	return nil
}

func isOwnedBy(owner, object metav1.Object) bool {
	return slices.ContainsFunc(object.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == owner.GetUID() })
}
