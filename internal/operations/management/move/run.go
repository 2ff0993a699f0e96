// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// clustersInBatch limits the clusters that are paused at a time. The pause of other units, such as free Hosts, stops no repair.
	clustersInBatch, othersInBatch = 10, 200
	// maxCopies limits the attempts to copy a unit that others keep changing.
	maxCopies = 3
)

// Run moves the selection from the source to the target, and continues moves that were interrupted. A unit that cannot move is in
// the report; an error means that the whole move has stopped. The report is valid in both cases.
func Run(ctx context.Context, options Options) (Report, error) {
	m, err := newMover(ctx, options)
	if err == nil {
		err = m.run(ctx)
	}
	return m.report(), err
}

func (m *mover) run(ctx context.Context) error {
	if err := m.loadSource(ctx); err != nil {
		return err
	}
	if err := m.survey(ctx); err != nil {
		return err
	}
	if err := m.moveAll(ctx, m.addJobs(func(root *object) bool { return is(root, clusterKind) })); err != nil {
		return err
	}
	// Free Hosts follow, because a cluster can claim or release one until it is paused.
	if !m.DryRun && m.Selection.Name == "" && len(m.jobs) > 0 {
		if err := m.loadSource(ctx); err != nil {
			return err
		}
	}
	others := m.addJobs(func(root *object) bool { return !is(root, clusterKind) })
	m.keepSpareHosts()
	if err := m.moveAll(ctx, others); err != nil {
		return err
	}
	return m.copyExtras(ctx)
}

// keepSpareHosts leaves the free Hosts with a cluster that stays, because its repairs and rollouts need them.
func (m *mover) keepSpareHosts() {
	for _, stays := range where(m.jobs, func(j *job) bool {
		return j.problem != nil && is(j.root, clusterKind) && !markOf(j.original).isPastCommit()
	}) {
		if text(stays.root.Object, "spec", "infrastructureRef", "apiGroup") != hostKind.Group && !slices.ContainsFunc(stays.members, needsHold) {
			continue
		}
		for _, j := range healthy(m.jobs) {
			if is(j.root, hostKind) && j.state != Interrupted && j.state != Moved && j.root.GetNamespace() == stays.root.GetNamespace() {
				j.state, j.problem = Stayed, refusef("%s stays, and may need it", refTo(stays.root))
			}
		}
	}
}

func (m *mover) moveAll(ctx context.Context, jobs []*job) error {
	if len(jobs) == 0 {
		return nil
	}
	if err := m.loadTarget(ctx); err != nil {
		return err
	}
	m.refuseOtherMoves(jobs)
	decided := where(healthy(jobs), func(j *job) bool { return markOf(j.root).isPastCommit() })
	fresh := where(healthy(jobs), func(j *job) bool { return !markOf(j.root).isPastCommit() })
	if !m.DryRun {
		if err := m.finish(ctx, decided); err != nil {
			return err
		}
	}
	if err := m.check(ctx, fresh); err != nil || m.DryRun {
		return err
	}
	if err := m.moveInBatches(ctx, healthy(fresh)); err != nil {
		return err
	}
	// This includes interrupted units that have now failed a check.
	if err := m.undo(ctx, where(fresh, (*job).canRollBack)); err != nil {
		return err
	}
	return m.settleShared(ctx)
}

func (m *mover) refuseOtherMoves(jobs []*job) {
	for _, j := range jobs {
		switch found := markOf(j.root); {
		case found.Phase == arriving:
			j.state, j.problem = Stayed, refusal("it is the copy of an interrupted move; complete that move first, or roll it back")
		case found.isOfRoot() && found.Phase != removing && found.To != m.to:
			j.problem = refusal("it is moving to another target; complete that move, or roll it back")
		}
	}
}

// moveInBatches begins with the units that an interrupted move has paused already.
func (m *mover) moveInBatches(ctx context.Context, jobs []*job) error {
	if len(jobs) == 0 {
		return nil
	}
	if err := m.TargetFence.Raise(ctx, nil); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	// The target is read before each pause: here, or at the end of the last copy or rollback. So this process removes no copy of
	// another one that takes the unit over afterwards.
	if err := m.loadTarget(ctx); err != nil {
		return err
	}
	size := othersInBatch
	if is(jobs[0].root, clusterKind) {
		size = clustersInBatch
	}
	jobs = append(where(jobs, func(j *job) bool { return j.state == Interrupted }), where(jobs, func(j *job) bool { return j.state != Interrupted })...)
	if len(jobs) > size {
		m.sourceLists, m.targetLists = map[scope]*listing{}, map[scope]*listing{}
	}
	for _, batch := range inBatches(jobs, size) {
		m.batch = batch
		if err := m.each(ctx, batch, m.rereadRoot); err != nil {
			return err
		}
		if err := m.moveBatch(ctx, healthy(batch)); err != nil {
			return err
		}
	}
	return nil
}

// rereadRoot refuses a unit that a user has deleted while it waited for its batch, so that its name is not fenced.
func (m *mover) rereadRoot(ctx context.Context, j *job) error {
	switch root, err := get(ctx, m.Source, j.root); {
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("source: %w", err)
	case err != nil || root.GetUID() != j.root.GetUID():
		return refusal("it was deleted or moved while other clusters moved")
	case markOf(root) != markOf(j.original):
		return errTakenOver
	default:
		j.original = root
		return nil
	}
}

func (m *mover) moveBatch(ctx context.Context, jobs []*job) error {
	for round, pending := 1, jobs; len(pending) > 0; round++ {
		for _, step := range []func(context.Context, []*job) error{m.pause, m.removeCopies, m.copy, m.confirmCopies} {
			if err := step(ctx, healthy(pending)); err != nil {
				return err
			}
		}
		changed, err := m.findChanged(ctx, healthy(pending))
		if err != nil {
			return err
		}
		if err := m.commit(ctx, where(pending, func(j *job) bool { return !slices.Contains(changed, j) })); err != nil {
			return err
		}
		pending = changed
		if round == maxCopies {
			refuseChanging(changed)
			break
		}
	}
	if err := m.finish(ctx, healthy(jobs)); err != nil {
		return err
	}
	return m.undo(ctx, where(jobs, (*job).canRollBack))
}

func refuseChanging(jobs []*job) {
	for _, j := range jobs {
		j.problem = refusal("its objects changed in the source while they were copied; stop the program that writes them")
	}
}

// findChanged returns the units whose copies are outdated.
func (m *mover) findChanged(ctx context.Context, jobs []*job) ([]*job, error) {
	if len(jobs) == 0 {
		return nil, nil
	}
	if err := m.loadSource(ctx); err != nil {
		return nil, err
	}
	pausing := m.source.pausingKinds()
	return where(jobs, func(j *job) bool {
		current := m.source.unitOf[m.source.byUID[j.root.GetUID()]]
		return current == nil || !slices.EqualFunc(current.members, j.members, sameVersion) || len(stillActing(current, pausing)) > 0
	}), nil
}

func (m *mover) commit(ctx context.Context, jobs []*job) error {
	return m.each(ctx, jobs, func(ctx context.Context, j *job) error { return m.advance(ctx, j, committed) })
}

// advance writes the next phase to the root in the source.
func (m *mover) advance(ctx context.Context, j *job, next phase) error {
	if read := m.source.byUID[j.original.GetUID()]; next == committed && read != nil && markOf(read) == markOf(j.original) {
		j.original = read // a later status would cause a conflict
	}
	root, err := replaceMark(ctx, m.Source, j.original, mark{Phase: next, To: m.to})
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	j.original = root
	return nil
}

// canRollBack reports whether a job has failed before its commit.
func (j *job) canRollBack() bool {
	return j.problem != nil && j.state == Interrupted && !markOf(j.original).isPastCommit() && !errors.Is(j.problem, errTakenOver)
}
