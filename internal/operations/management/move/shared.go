// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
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
	used, unneeded := m.sortHeld(nil, m.target)
	if len(unneeded) > 0 {
		// Another command may have created them for a unit in any namespace, whose copies do not exist yet.
		target, err := load(ctx, m.Target, m.Kinds, "")
		if err != nil {
			return fmt.Errorf("target: %w", err)
		}
		var source *graph
		if m.Source != nil {
			if source, err = load(ctx, m.Source, m.Kinds, ""); err != nil {
				return fmt.Errorf("source: %w", err)
			}
		}
		used, unneeded = m.sortHeld(source, target)
	}
	for _, o := range used {
		if _, err := replaceMark(ctx, m.Target, o, mark{}); client.IgnoreNotFound(err) != nil && !errors.Is(err, errTakenOver) {
			return fmt.Errorf("target: %w", err)
		}
	}
	if err := removeAll(ctx, m.Target, unneeded); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	return nil
}

// sortHeld returns the held objects of the target that a released unit uses, and the unneeded ones. source may be nil.
func (m *mover) sortHeld(source, target *graph) (used, unneeded []*object) {
	needed, released := map[*object]bool{}, map[*object]bool{}
	for _, u := range target.units {
		for _, o := range slices.Concat(u.members, u.shared) {
			// A held Host without its Cluster is a root too.
			needed[o], released[o] = needed[o] || markOf(u.root).Phase != held, released[o] || !m.isHeldCopy(u.root)
		}
	}
	if source != nil {
		for _, u := range source.units {
			if found := markOf(u.root); found.isOfRoot() && found.To == m.to {
				for _, o := range slices.Concat(u.members, u.shared) {
					needed[target.byKey[keyOf(o)]] = true
				}
			}
		}
	}
	// A template gets its further owners with the release of their units. Until then it would be deleted with its first class.
	awaited := func(o *object) bool { return isTemplate(o) && needed[o] && !released[o] }
	for _, class := range ofKind(target.objects, classKind) {
		if slices.ContainsFunc(target.dependents[class], awaited) {
			for _, o := range target.needs(nil, []*object{class}) {
				needed[o] = true
			}
		}
	}
	for _, o := range target.ownersFirst(target.objects) {
		switch {
		case !m.isHeldCopy(o) || markOf(o).Phase != held:
		case released[o]:
			used = append(used, o)
		case !needed[o]:
			unneeded = append(unneeded, o)
		}
	}
	return used, unneeded
}

// editOwners lets the jobs write an object in turn. The many owners of one template would use up each other's attempts.
func (m *mover) editOwners(ctx context.Context, c client.Client, o *object, write func(*object) error) error {
	stored, _ := m.ownerLocks.LoadOrStore(keyOf(o), &sync.Mutex{})
	lock := stored.(*sync.Mutex)
	lock.Lock()
	defer lock.Unlock()
	return retryConflicts(ctx, c, o, write)
}

// disown keeps the garbage collector of the source from deleting shared objects with their owners in a unit.
func (m *mover) disown(ctx context.Context, j *job) error {
	isMember := func(owner metav1.OwnerReference) bool {
		return slices.ContainsFunc(j.members, func(member *object) bool { return member.GetUID() == owner.UID })
	}
	for _, o := range j.shared {
		err := m.editOwners(ctx, m.Source, o, func(o *object) error {
			if isKept(o) || !slices.ContainsFunc(o.GetOwnerReferences(), isMember) {
				return nil
			}
			others := slices.DeleteFunc(o.GetOwnerReferences(), isMember)
			_, err := patchUnchanged(ctx, m.Source, o, map[string]any{"metadata": map[string]any{"ownerReferences": others}})
			return err
		})
		if err != nil {
			return err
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
		err := m.editOwners(ctx, m.Target, j.copies[o.GetUID()], func(copied *object) error {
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

// copyExtras copies the classes and templates that no moved cluster has taken along. One that the target refuses gets a result of its own.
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
	if !m.DryRun {
		copies := map[types.UID]*object{}
		prepare, step = m.createNamespaces, func(o *object) error { return m.copyShared(ctx, o, copies, mark{}) }
	}
	if err := m.loadTarget(ctx); err != nil {
		return err
	}
	if err := prepare(ctx, extras); err != nil {
		return err
	}
	for _, o := range extras {
		switch err := step(o); {
		case err == nil:
			m.extras = append(m.extras, o)
		case isRefusal(err):
			m.jobs = append(m.jobs, &job{unit: &unit{root: o, members: []*object{o}}, original: o, state: Stayed, problem: err})
		default:
			return err
		}
	}
	return nil
}
