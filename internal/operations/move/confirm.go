// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// confirmCopies waits until the target's controllers see the copies. Each kind has a cache of its own, so a controller could otherwise
// see a resumed Cluster before its Machines, and create others.
func (m *mover) confirmCopies(ctx context.Context, jobs []*job) error {
	if err := m.await(ctx, m.Target, jobs, m.unconfirmed, m.loadTarget); err != nil {
		return err
	}
	// Deletions continue in the target. They are repeated only now, because a controller that misses the Cluster also misses its pause.
	isDeleted := func(o *object) bool { return o.GetDeletionTimestamp() != nil && !isData(o) }
	deleting := where(jobs, func(j *job) bool { return slices.ContainsFunc(j.members, isDeleted) })
	err := m.each(ctx, deleting, func(ctx context.Context, j *job) error {
		for _, o := range j.members {
			if !isDeleted(o) {
				continue
			}
			if err := m.Target.Delete(ctx, nameOf(o)); client.IgnoreNotFound(err) != nil {
				return refusedBy(err, o)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return m.await(ctx, m.Target, deleting, m.unconfirmed, m.loadTarget)
}

// confirmsCopy reports whether the copy of an object starts with an unknown condition Paused, which its controller then sets.
// Controllers of other providers may ignore a change of the status.
func confirmsCopy(o *object) bool {
	kind := keyOf(o).GroupKind
	return (kind.Group == clusterKind.Group || knownPausingKinds[kind]) && pausedCondition(o) != nil && !hasAnnotation(o, clusterv1.ManagedByAnnotation)
}

// unconfirmed returns the copies that their controllers have not seen.
func (m *mover) unconfirmed(j *job) (found []obstacle) {
	for _, o := range slices.Concat(j.shared, j.members) {
		if m.target.byKey[keyOf(o)] == nil && o.GetDeletionTimestamp() == nil && len(o.GetOwnerReferences()) == 0 {
			found = append(found, obstacle{o, "has disappeared from the target"})
		}
	}
	for _, o := range j.members {
		if copied := m.target.byKey[keyOf(o)]; copied != nil && confirmsCopy(o) && !reportsPause(copied) {
			found = append(found, obstacle{copied, "in the target does not report that it is paused"})
		}
	}
	return found
}
