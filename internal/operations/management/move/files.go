// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/replay"
)

// Export moves the selection from the source into a file. write must have stored the objects safely when it returns; only then are they
// deleted. If it fails, the clusters resume.
func Export(ctx context.Context, options Options, write func([]*unstructured.Unstructured) error) (Report, error) {
	m, err := newMover(ctx, options)
	if err == nil {
		err = m.export(ctx, write)
	}
	return m.report(), err
}

func (m *mover) export(ctx context.Context, write func([]*object) error) error {
	if err := m.loadSource(ctx); err != nil {
		return err
	}
	if err := m.survey(ctx); err != nil {
		return err
	}
	jobs := m.addJobs(func(*object) bool { return true })
	m.extras = m.source.extras(m.Selection)
	m.refuseOtherMoves(jobs)
	saved := newGraph(m.Kinds, m.Saved)
	for _, j := range healthy(jobs) {
		// Only a unit that has been paused since is still equal to the one in the file.
		if found, root := markOf(j.root), saved.byUID[j.root.GetUID()]; found.isPastCommit() && root == nil {
			j.problem = refusal("an interrupted move has written it to another file; name that file to complete the move")
		} else if m.Saved != nil && !found.isPastCommit() && (root == nil || markOf(root) != found) {
			j.problem = refusal("the existing file does not have its current state; name a new file")
		}
	}
	fresh := where(healthy(jobs), func(j *job) bool { return !markOf(j.root).isPastCommit() })
	err := m.check(ctx, fresh)
	m.keepSpareHosts()
	if err != nil || m.DryRun {
		return err
	}
	if m.Saved != nil {
		return m.continueExport(ctx, jobs, healthy(fresh), saved)
	}
	if err := m.pause(ctx, healthy(fresh)); err != nil {
		return err
	}
	failure := m.save(healthy(fresh), write)
	if failure == nil {
		changed, err := m.findChanged(ctx, healthy(fresh))
		if err != nil {
			return err
		}
		// An import of the file would take a cluster that the source resumes, so none moves.
		if len(changed) > 0 {
			if err := m.Discard(); err != nil {
				return err
			}
			failure = fmt.Errorf("the objects of %s changed while the file was written; stop the program that writes them", describe(changed))
		}
	}
	if failure != nil {
		m.extras = nil
		for _, j := range healthy(fresh) {
			j.problem = refusal("there is no file")
		}
	}
	if err := m.undo(ctx, where(fresh, (*job).canRollBack)); err != nil || failure != nil {
		return errors.Join(failure, err)
	}
	if err := m.commit(ctx, fresh); err != nil {
		return err
	}
	return m.finish(ctx, healthy(jobs))
}

// continueExport commits the units that are as in the file. The others stay paused, because the file has them.
func (m *mover) continueExport(ctx context.Context, jobs, uncommitted []*job, saved *graph) error {
	for _, j := range uncommitted {
		j.unit = saved.unitOf[saved.byUID[j.root.GetUID()]]
	}
	changed, err := m.findChanged(ctx, uncommitted)
	if err != nil {
		return err
	}
	for _, j := range changed {
		j.problem = refusal("its objects have changed since the file was written; roll it back, and never import it from this file")
	}
	if err := m.commit(ctx, uncommitted); err != nil {
		return err
	}
	return m.finish(ctx, healthy(jobs))
}

func (m *mover) save(jobs []*job, write func([]*object) error) error {
	var objects []*object
	seen := map[key]bool{}
	for _, o := range append(objectsOf(jobs), m.extras...) {
		if !seen[keyOf(o)] {
			seen[keyOf(o)], objects = true, append(objects, o.DeepCopy())
			m.keepManagementID(objects[len(objects)-1])
		}
	}
	if len(jobs) == 0 && len(m.jobs) > 0 || len(objects) == 0 {
		m.extras = nil
		return nil
	}
	return write(objects)
}

// Import moves the selection from the objects of a file into the target. A unit that an earlier Import has completed counts as moved.
func Import(ctx context.Context, options Options, objects []*unstructured.Unstructured) (Report, error) {
	m, err := newMover(ctx, options)
	if err == nil {
		err = m.importAll(ctx, objects)
	}
	return m.report(), err
}

func (m *mover) importAll(ctx context.Context, objects []*object) error {
	m.Kinds = slices.Clone(m.Kinds)
	for i, kind := range m.Kinds { // objects are comparable in the same version only
		if at := slices.IndexFunc(objects, func(o *object) bool { return is(o, kind.GroupVersionKind) }); at >= 0 {
			m.Kinds[i].GroupVersionKind = objects[at].GroupVersionKind()
		}
	}
	own := make([]*object, len(objects)) // Force changes their marks
	for i, o := range objects {
		own[i] = o.DeepCopy()
	}
	m.source = newGraph(m.Kinds, own)
	if err := m.survey(ctx); err != nil {
		return err
	}
	if err := m.loadTarget(ctx); err != nil {
		return err
	}
	for _, j := range m.addJobs(func(root *object) bool { return markOf(root).isOfRoot() }) {
		if root := m.target.byKey[keyOf(j.root)]; root != nil && !m.isHeldCopy(root) && lifecycle.FirstUID(root) == lifecycle.FirstUID(j.root) {
			if found := markOf(root); found.isOfRoot() {
				j.problem = refusal("the target has it in an interrupted move; complete that move first, or roll it back")
			} else {
				j.state = Moved
			}
		}
	}
	fresh := where(healthy(m.jobs), func(j *job) bool { return j.state != Moved })
	m.withdrawRequests(fresh)
	if err := m.refuseOutdated(ctx, fresh); err != nil {
		return err
	}
	if err := m.check(ctx, healthy(fresh)); err != nil {
		return err
	}
	m.keepSpareHosts()
	if !m.DryRun {
		if err := m.arrive(ctx, healthy(fresh)); err != nil {
			return err
		}
	}
	return m.copyExtras(ctx)
}

// withdrawRequests changes the objects before any is created. The file of a move has the only copy of a cluster, so its consents are
// current. But it can be imported much later, or twice, so no file overwrites the data of a volume.
func (m *mover) withdrawRequests(jobs []*job) {
	for _, j := range jobs {
		withdraw := replay.WithdrawTask
		if isBackup := markOf(j.root).Attempt == ""; isBackup || m.Force {
			withdraw = replay.Withdraw
		}
		for _, o := range j.members {
			j.withdrawn = append(j.withdrawn, withdraw(o)...)
		}
	}
}

func (m *mover) arrive(ctx context.Context, jobs []*job) error {
	if err := m.TargetFence.Raise(ctx, nil); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	for _, j := range jobs {
		j.state = Interrupted
	}
	for _, step := range []func(context.Context, []*job) error{m.removeCopies, m.copy, m.confirmCopies, m.releaseAll} {
		if err := step(ctx, healthy(jobs)); err != nil {
			return err
		}
	}
	for _, j := range healthy(jobs) {
		j.state = Moved
	}
	if err := m.undo(ctx, where(jobs, (*job).canRollBack)); err != nil {
		return err
	}
	return m.settleShared(ctx)
}
