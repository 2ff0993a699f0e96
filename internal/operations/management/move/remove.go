// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations"
)

// removeAll removes the members of a unit, in an order that keeps the rest connected to the root: templates that are only referred to,
// then dependents before their owners.
func removeAll(ctx context.Context, c client.Client, members []*object) error {
	for _, loose := range []bool{true, false} {
		for _, o := range slices.Backward(members) {
			if loose != (isTemplate(o) && len(o.GetOwnerReferences()) == 0) {
				continue
			}
			if err := remove(ctx, c, o); err != nil {
				return err
			}
		}
	}
	return nil
}

// remove deletes an object so that no controller deletes its infrastructure: none sees it with both a finalizer and a new time of deletion.
func remove(ctx context.Context, c client.Client, o *object) error {
	return retryConflicts(ctx, c, o, func(o *object) (err error) {
		if o, err = prepareRemoval(ctx, c, o); err != nil {
			return err
		}
		uid, version := o.GetUID(), o.GetResourceVersion()
		err = c.Delete(ctx, nameOf(o), client.Preconditions{UID: &uid, ResourceVersion: &version},
			client.PropagationPolicy(metav1.DeletePropagationBackground), protection.Checked)
		if err != nil {
			return fmt.Errorf("delete %s: %w", refTo(o), err)
		}
		return nil
	})
}

// prepareRemoval pauses an object and removes its finalizers. Webhooks of providers may allow the deletion only with the annotation.
func prepareRemoval(ctx context.Context, c client.Client, o *object) (*object, error) {
	plain := protection.Key(o) == "" && (isData(o) || is(o, kubeadmConfigKind))
	annotated := hasAnnotation(o, clusterv1.DeleteForMoveAnnotation) && hasAnnotation(o, clusterv1.PausedAnnotation)
	if len(o.GetFinalizers()) == 0 && (plain || annotated) {
		return o, nil
	}
	annotations := map[string]any{clusterv1.DeleteForMoveAnnotation: "", clusterv1.PausedAnnotation: ""}
	return patchUnchanged(ctx, c, o, map[string]any{"metadata": map[string]any{"annotations": annotations, "finalizers": nil}})
}

// retryConflicts repeats a write with the current object. An object that is gone, or replaced by another one, needs no write.
func retryConflicts(ctx context.Context, c client.Client, o *object, write func(*object) error) error {
	uid := o.GetUID()
	for attempt := 1; ; attempt++ {
		err := write(o)
		if !apierrors.IsConflict(err) || attempt == operations.MaxWriteAttempts {
			return client.IgnoreNotFound(err)
		}
		if o, err = get(ctx, c, o); err != nil || o.GetUID() != uid {
			return client.IgnoreNotFound(err)
		}
	}
}

// copiesOf returns the objects that an earlier attempt has created in the target for a unit, root first.
func (m *mover) copiesOf(j *job) []*object {
	var copies []*object
	root := m.target.byKey[keyOf(j.root)]
	arrives := root != nil && m.isHeldCopy(root) && markOf(root).isOfRoot()
	if arrives {
		copies = slices.DeleteFunc(slices.Clone(m.target.unitOf[root].members), func(o *object) bool {
			return isData(o) && !hasAnnotation(o, clusterv1.OriginAnnotation) // the target had an equal one
		})
	} else if root != nil {
		return nil
	}
	// The objects that connect these to the root may not have been copied yet, or are gone.
	for _, o := range j.members {
		copied := m.target.byKey[keyOf(o)]
		if copied == nil || lifecycle.FirstUID(copied) != lifecycle.FirstUID(o) || m.target.unitOf[copied] != nil {
			continue
		}
		if m.isHeldCopy(copied) && !isData(o) || arrives && len(m.target.referrers[copied]) == 0 {
			copies = append(copies, copied)
		}
	}
	return copies
}

// removeCopies removes what earlier attempts have left in the target. It may be incomplete or outdated, so a move copies all again.
func (m *mover) removeCopies(ctx context.Context, jobs []*job) error {
	stale := where(jobs, func(j *job) bool { return len(m.copiesOf(j)) > 0 })
	if len(stale) == 0 {
		return nil
	}
	err := m.each(ctx, stale, func(ctx context.Context, j *job) error {
		if err := removeAll(ctx, m.Target, m.copiesOf(j)); err != nil {
			return fmt.Errorf("target: %w", err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return m.loadTarget(ctx)
}
