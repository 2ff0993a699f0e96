// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// confirmCopies waits until the target's controllers see the copies. Each kind has a cache of its own, so a controller could otherwise
// see a resumed Cluster before its Machines, and create others.
func (m *mover) confirmCopies(ctx context.Context, jobs []*job) error {
	if err := m.await(ctx, m.Target, jobs, obstaclesOf(jobs, askedCopies), m.unconfirmed, m.loadTarget); err != nil {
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
			if err := m.Target.Delete(ctx, nameOf(o), protection.Checked); client.IgnoreNotFound(err) != nil {
				return refusedBy(err, o)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return m.await(ctx, m.Target, deleting, nil, m.unconfirmed, m.loadTarget)
}

// confirmsCopy reports whether the controller of an object answers an unknown condition Paused.
// Controllers of other providers may ignore a change of the status.
func confirmsCopy(o *object) bool {
	kind := keyOf(o).GroupKind
	return (kind.Group == clusterKind.Group || knownPausingKinds[kind]) && pausedCondition(o) != nil && !hasAnnotation(o, clusterv1.ManagedByAnnotation)
}

// membersToAsk returns the members whose copies start with an unknown condition Paused. One process has all objects with the label of a
// cluster, and its cache gets the writes of a kind in their order. So the last copy of a kind answers for the earlier ones.
func membersToAsk(u *unit) map[*object]bool {
	asked, answered := map[*object]bool{}, map[schema.GroupKind]bool{}
	for _, o := range slices.Backward(u.members) {
		switch kind := keyOf(o).GroupKind; {
		case !confirmsCopy(o):
		case wasPaused(u.root) || !u.labels(o) || needsHold(o) || o.GetDeletionTimestamp() != nil:
			asked[o] = true
		case !answered[kind]:
			asked[o], answered[kind] = true, true
		}
	}
	return asked
}

// pauseOfCopy returns the condition Paused that the copy of a member starts with; empty for that of the original. False saves its
// controller a write after the release.
func (j *job) pauseOfCopy(o *object) metav1.ConditionStatus {
	switch {
	case j.asked[o]:
		return metav1.ConditionUnknown
	case wasPaused(j.root), wasPaused(o), !confirmsCopy(o) && !is(o, kubeadmConfigKind):
		return ""
	case is(o, machineKind) && inplace.RecordOf(typed[clusterv1.Machine](o)).Step != "", hostcare.RecordOf(o).Step != "":
		return "" // the timeout of its step starts again when the condition changes
	}
	return metav1.ConditionFalse
}

// askedCopies returns the copies as the move has written them, before their answers.
func askedCopies(j *job) (found []obstacle) {
	for _, o := range j.members {
		if copied := j.copies[o.GetUID()]; j.asked[o] && !reportsPause(copied) {
			found = append(found, obstacle{object: copied})
		}
	}
	return found
}

// unconfirmed returns the copies that their controllers have not seen.
func (m *mover) unconfirmed(j *job) (found []obstacle) {
	for _, o := range slices.Concat(j.shared, j.members) {
		if m.target.byKey[keyOf(o)] == nil && o.GetDeletionTimestamp() == nil && len(o.GetOwnerReferences()) == 0 {
			found = append(found, obstacle{o, "has disappeared from the target"})
		}
	}
	for _, o := range j.members {
		if copied := m.target.byKey[keyOf(o)]; copied != nil && j.asked[o] && !reportsPause(copied) {
			found = append(found, obstacle{copied, "in the target does not report that it is paused"})
		}
	}
	return found
}
