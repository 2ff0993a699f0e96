// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// finish completes committed units. All are released before the first is removed, which shortens their pause.
func (m *mover) finish(ctx context.Context, jobs []*job) error {
	if len(jobs) == 0 {
		return nil
	}
	m.Progress("handing over " + describe(jobs))
	unreleased := where(jobs, func(j *job) bool { return markOf(j.original).Phase == committed })
	if m.Target != nil {
		if err := m.releaseAll(ctx, unreleased); err != nil {
			return err
		}
	}
	if err := m.recordDepartures(ctx, healthy(unreleased)); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	// From here on the source is incomplete, and no rollback can use it.
	if err := m.each(ctx, unreleased, func(ctx context.Context, j *job) error { return m.advance(ctx, j, removing) }); err != nil {
		return err
	}
	if m.Selection.Name != "" && m.Target != nil {
		// Without its root in the source, a repeated command would not find a single Cluster's move.
		if err := m.settleShared(ctx); err != nil {
			return err
		}
	}
	return m.removeOriginals(ctx, jobs)
}

func (m *mover) releaseAll(ctx context.Context, jobs []*job) error {
	for _, j := range jobs {
		if j.copies == nil {
			j.problem = m.findCopies(j)
		}
	}
	// The clusters may have come from the target once.
	if err := m.TargetFence.Lower(ctx, clusterNames(healthy(jobs))); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	return m.each(ctx, jobs, func(ctx context.Context, j *job) error {
		if err := m.release(ctx, j); err != nil {
			return fmt.Errorf("target: %w", err)
		}
		return nil
	})
}

// findCopies finds the copies of a unit that another process has committed.
func (m *mover) findCopies(j *job) error {
	root := m.target.byKey[keyOf(j.root)]
	if root == nil || lifecycle.FirstUID(root) != lifecycle.FirstUID(j.root) {
		if m.Force {
			return nil
		}
		return refusal("the target has taken it over, and no longer has it; if it was deleted or moved on there, remove it here with --force; " +
			"if the target has lost it, resume it here with --rollback --force")
	}
	j.copies = map[types.UID]*object{}
	for _, o := range objectsOf([]*job{j}) {
		j.copies[o.GetUID()] = m.target.byKey[keyOf(o)]
	}
	return nil
}

// release resumes a unit in the target. The root is last, so a root without a mark means that all is done.
func (m *mover) release(ctx context.Context, j *job) error {
	root := j.copies[j.root.GetUID()]
	if root == nil || !m.isHeldCopy(root) {
		return nil
	}
	if err := m.addOwners(ctx, j); err != nil {
		return err
	}
	for _, o := range j.members[1:] {
		copied := j.copies[o.GetUID()]
		if copied == nil || !m.isHeldCopy(copied) || isData(o) {
			continue
		}
		patch := &object{Object: markPatch(copied, mark{})}
		if managers := managersOfCopy(o, j.copies); len(managers) > 0 {
			patch.SetManagedFields(managers)
		}
		if err := m.Target.Patch(ctx, nameOf(o), mergePatch(patch.Object), asMover); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("resume %s: %w", refTo(o), err)
		}
	}
	if read := m.target.byUID[root.GetUID()]; read != nil && markOf(read) == markOf(root) {
		root = read // its controller has written to it since its creation
	}
	_, err := replaceMark(ctx, m.Target, root, mark{})
	return err
}
