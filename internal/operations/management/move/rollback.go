// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
)

// Rollback resumes the selected units of interrupted moves in the source, and removes their copies. Without a target it leaves the
// copies, which stay paused.
func Rollback(ctx context.Context, options Options) (Report, error) {
	m, err := newMover(ctx, options)
	if err == nil {
		err = m.rollback(ctx)
	}
	return m.report(), err
}

func (m *mover) rollback(ctx context.Context) error {
	if err := m.loadSource(ctx); err != nil {
		return err
	}
	if err := m.survey(ctx); err != nil {
		return err
	}
	m.left = nil
	if m.Target != nil {
		if err := m.loadTarget(ctx); err != nil {
			return err
		}
	}
	jobs := m.addJobs(func(root *object) bool {
		if markOf(root).Phase == "" && m.Target != nil { // it may have been rolled back without the target
			copied := m.target.byKey[keyOf(root)]
			return copied != nil && m.isHeldCopy(copied)
		}
		return markOf(root).isOfRoot() && (markOf(root).Phase != arriving || m.Target == nil)
	})
	for _, j := range jobs {
		j.state, j.problem = Interrupted, m.checkRollback(j)
	}
	refuseSeveralLosses(jobs)
	if m.DryRun {
		return nil
	}
	err := m.each(ctx, where(jobs, func(j *job) bool { return markOf(j.root).Phase == arriving }), func(ctx context.Context, j *job) error {
		if err := removeAll(ctx, m.Source, j.members); err != nil {
			return err
		}
		j.state = RolledBack
		return nil
	})
	if err != nil {
		return err
	}
	if err := m.undo(ctx, where(healthy(jobs), func(j *job) bool { return j.state == Interrupted })); err != nil {
		return err
	}
	// A move raises the fence before it marks a Cluster, and a rollback lowers it afterwards.
	var unmarked []*job
	for _, u := range m.source.units {
		if m.Selection.includes(u.root) && markOf(u.root).Phase == "" {
			unmarked = append(unmarked, &job{unit: u})
		}
	}
	if err := m.Fence.Lower(ctx, clusterNames(unmarked)); err != nil || m.Target == nil {
		return err
	}
	return m.settleShared(ctx)
}

// WayBack describes how the pivot of a Cluster ends without its API; empty if it is in no move, or cannot be read.
func WayBack(ctx context.Context, source client.Client, cluster client.ObjectKey) string {
	root, err := get(ctx, source, named(clusterKind, cluster.Namespace, cluster.Name))
	if err != nil {
		return ""
	}
	switch command := operations.RollbackCommand(root); markOf(root).Phase {
	case copying:
		return "resume it here with: " + command
	case committed:
		return "resume it here, and then run slipway recover, which removes the controllers in it: " + command + " --force"
	case removing:
		return "restore a backup of this management cluster, which has deleted a part of the cluster's objects"
	}
	return ""
}

// refuseSeveralLosses keeps Force, which declares one other side lost, from also resuming a cluster that a third one manages.
func refuseSeveralLosses(jobs []*job) {
	forced := where(healthy(jobs), func(j *job) bool { return markOf(j.root).Phase == arriving || markOf(j.root).Phase == committed })
	otherSide := func(j *job) string { return cmp.Or(markOf(j.root).From, markOf(j.root).To) }
	if slices.ContainsFunc(forced, func(j *job) bool { return otherSide(j) != otherSide(forced[0]) }) {
		for _, j := range forced {
			j.problem = refusal("moves with several other management clusters are unfinished; complete the moves whose other side is not lost, or name one cluster")
		}
	}
}

func (m *mover) checkRollback(j *job) error {
	found := markOf(j.root)
	switch {
	case found.Phase == arriving && !m.Force:
		return refusal("it is the paused copy of a move to this management cluster; complete or roll back that move, or add --force to delete the copy")
	case found.Phase == removing:
		return refusal("it has moved, and the source has deleted a part of it; run the move again to complete that")
	case m.Target != nil && found.Phase != "" && found.To != m.to:
		return refusal("it is moving to another target; name that one, or none")
	case found.Phase != committed:
		return nil
	case !m.Force:
		return refusal("the target has taken it over; run the move again to complete that, or add --force if the target is permanently lost")
	}
	if m.Target != nil {
		if copied := m.target.byKey[keyOf(j.root)]; copied != nil && !m.isHeldCopy(copied) && lifecycle.FirstUID(copied) == lifecycle.FirstUID(j.root) {
			return refusal("the target manages it already; run the move again to complete that")
		}
	}
	return nil
}

// undo rolls units back. They keep the problem that caused it.
func (m *mover) undo(ctx context.Context, jobs []*job) error {
	if len(jobs) == 0 {
		return nil
	}
	m.Progress("rolling back " + describe(jobs))
	causes := make([]error, len(jobs))
	for i, j := range jobs {
		causes[i], j.problem = j.problem, nil
	}
	err := m.undoSteps(ctx, jobs)
	for i, j := range jobs {
		if j.problem == nil || causes[i] == nil {
			j.problem = errors.Join(causes[i], j.problem)
		} else {
			j.problem = fmt.Errorf("%w; the rollback has failed too: %w", causes[i], j.problem)
		}
	}
	return err
}

func (m *mover) undoSteps(ctx context.Context, jobs []*job) error {
	if m.Target != nil {
		if err := m.loadTarget(ctx); err != nil {
			return err
		}
		// A new attempt keeps any other process from committing the copies.
		if m.Source != nil {
			if err := m.each(ctx, jobs, func(ctx context.Context, j *job) error { return m.advance(ctx, j, copying) }); err != nil {
				return err
			}
		}
		if err := m.removeCopies(ctx, jobs); err != nil {
			return err
		}
	}
	if m.Source == nil {
		return m.each(ctx, jobs, func(_ context.Context, j *job) error { j.state = RolledBack; return nil })
	}
	if err := m.loadSource(ctx); err != nil {
		return err
	}
	if err := m.each(ctx, jobs, m.resume); err != nil {
		return err
	}
	if err := m.resumeFreeHosts(ctx); err != nil {
		return err
	}
	return m.Fence.Lower(ctx, clusterNames(healthy(jobs)))
}

// resume lets the source manage a unit again.
func (m *mover) resume(ctx context.Context, j *job) error {
	root := m.source.byUID[j.root.GetUID()]
	if root == nil || markOf(root) != markOf(j.original) {
		return errTakenOver
	}
	for _, o := range m.source.unitOf[root].members[1:] {
		if markOf(o).Phase == held && needsHold(o) {
			if _, err := replaceMark(ctx, m.Source, o, mark{}); client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("source: %w", err)
			}
		}
	}
	if _, err := replaceMark(ctx, m.Source, root, mark{}); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	j.state = RolledBack
	return nil
}
