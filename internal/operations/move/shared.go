// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/lifecycle"
)

// isHeldCopy reports whether a move from this source has created an object in the target, and has not released it.
func (m *mover) isHeldCopy(o *object) bool {
	found := markOf(o)
	return found.From == m.from && (found.Phase == held || found.Phase == arriving)
}

// settleShared releases the held shared objects that a released unit needs, and removes the unneeded ones. It comes last,
// because a class deletes the revisions of clusters that it does not see.
func (m *mover) settleShared(ctx context.Context) error {
	if err := m.loadTarget(ctx); err != nil {
		return err
	}
	needed, used := map[*object]bool{}, map[*object]bool{}
	for _, u := range m.target.units {
		for _, o := range slices.Concat(u.members, u.shared) {
			needed[o], used[o] = true, used[o] || markOf(u.root).Phase != arriving
		}
	}
	// The copies of a unit that is still moving may not exist yet.
	for _, u := range m.source.units {
		if markOf(u.root).To == m.to && !slices.ContainsFunc(m.jobs, func(j *job) bool { return j.root.GetUID() == u.root.GetUID() && j.state != Interrupted }) {
			for _, o := range u.shared {
				needed[m.target.byKey[keyOf(o)]] = true
			}
		}
	}
	for _, o := range slices.Backward(m.target.ownersFirst(m.target.objects)) {
		var err error
		switch {
		case !m.isHeldCopy(o) || markOf(o).Phase != held:
		case used[o]:
			_, err = replaceMark(ctx, m.Target, o, mark{})
		case !needed[o]:
			err = remove(ctx, m.Target, o)
		}
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("target: %w", err)
		}
	}
	return nil
}

// addOwners gives shared objects their owners in a unit. Before the commit, a rollback would have them deleted with these owners.
func (m *mover) addOwners(ctx context.Context, j *job) error {
	for _, o := range slices.Concat(j.shared, j.members) {
		if !isData(o) || isKept(o) || j.copies[o.GetUID()] == nil {
			continue
		}
		wanted := ownersOfCopy(o, j.copies)
		err := retryConflicts(ctx, m.Target, j.copies[o.GetUID()], func(copied *object) error {
			owners := copied.GetOwnerReferences()
			// An object of the target without owners has a life of its own.
			if len(owners) == 0 && lifecycle.FirstUID(copied) != lifecycle.FirstUID(o) {
				return nil
			}
			for _, owner := range wanted {
				known := slices.ContainsFunc(owners, func(other metav1.OwnerReference) bool { return other.UID == owner.UID })
				if secondController := metav1.GetControllerOf(copied) != nil && owner.Controller != nil && *owner.Controller; !known && !secondController {
					owners = append(owners, owner)
				}
			}
			if len(owners) == len(copied.GetOwnerReferences()) {
				return nil
			}
			_, err := patchUnchanged(ctx, m.Target, copied, map[string]any{"metadata": map[string]any{"ownerReferences": owners}})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// copyExtras copies the classes and templates that no moved cluster has taken along. One that the target refuses is reported as left.
func (m *mover) copyExtras(ctx context.Context) error {
	extras := m.source.extras(m.Selection)
	// The objects of a cluster that has stayed are no extras.
	for _, j := range where(m.jobs, func(j *job) bool { return j.state != Moved && j.state != Movable }) {
		extras = slices.DeleteFunc(extras, func(o *object) bool {
			return slices.ContainsFunc(j.shared, func(needed *object) bool { return keyOf(needed) == keyOf(o) })
		})
	}
	if len(m.jobs) == 0 && !m.DryRun { // a move may have been interrupted after its last unit
		if err := m.settleShared(ctx); err != nil {
			return err
		}
	}
	if len(extras) == 0 {
		return nil
	}
	prepare, step := m.findNamespaces, func(o *object) error { return m.checkObject(ctx, o) }
	if copies := map[types.UID]*object{}; !m.DryRun {
		prepare, step = m.createNamespaces, func(o *object) error { return m.copyShared(ctx, o, copies, mark{}) }
	}
	if err := m.loadTarget(ctx); err != nil {
		return err
	}
	if err := prepare(ctx, extras); err != nil {
		return err
	}
	for _, o := range extras {
		if err := step(o); err == nil {
			m.extras = append(m.extras, o)
		} else if m.left[refTo(o)] = true; !isRefusal(err) {
			return err
		}
	}
	return nil
}
