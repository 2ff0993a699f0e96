// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/restore"
)

var (
	errNoAnswer     = errors.New("the machine does not answer")
	errLaterRestore = errors.New("a later restore has used the machine")
)

// restoreOperator runs the operations of package restore. They fail in the ways of writes, and may arrive after their process has died.
type restoreOperator struct{ process *process }

func (o restoreOperator) Operate(_ context.Context, operation plan.Operation) error {
	sim, r := o.process.sim, o.process.sim.recovery
	return (&apiClient{process: o.process}).write(operation.String(), nil, func() error {
		if _, local := operation.(restore.Verify); !local && r.lateUntil.After(sim.now) && sim.chance(0.5) {
			sim.after(sim.randomDuration(0, r.lateUntil.Sub(sim.now)), func() { sim.logf("arrives late: %s: %v", operation, r.operate(operation)) })
			return errTimeout
		}
		return r.operate(operation)
	})
}

func (r *recovery) operate(operation plan.Operation) error {
	switch operation := operation.(type) {
	case restore.Verify:
		_, err := r.source(restore.Install(operation))
		return err
	case restore.Fence:
		h, i, err := r.enter(operation.Machine, operation.ID)
		if err == nil && i != nil && h.installedBy != operation.ID {
			r.change(i, func(h *etcdHost) { h.fenced, h.fencedBy = true, operation.ID })
			r.sim.updates.abort(i)
		}
		return err
	case restore.Install:
		return r.install(operation)
	case restore.RestartKubelets:
		for _, machine := range operation.Machines {
			if h, i, err := r.enter(machine, operation.ID); err == nil && i != nil && h.restartedBy != operation.ID {
				h.restartedBy = operation.ID
				r.sim.after(r.sim.randomDuration(time.Second, 90*time.Second), func() {
					h.mayRegister = true
					r.sim.workload.startKubelet(i)
				})
			}
		}
		return nil
	}
	return fmt.Errorf("unsupported operation %T", operation)
}

// enter begins a command of a restore on a machine.
func (r *recovery) enter(machine plan.Ref, id int64) (*etcdHost, *instance, error) {
	switch _, h, i := r.reach(machine.Name); {
	case h == nil, i != nil && !i.controlPlane && r.sim.now.Before(r.workersSilentUntil):
		return nil, nil, errNoAnswer
	case max(h.fencedBy, h.installedBy, h.restartedBy) > id:
		return nil, nil, errLaterRestore
	default:
		return h, i, nil
	}
}

func (r *recovery) install(operation restore.Install) error {
	h, i, err := r.enter(operation.Machine, operation.ID)
	if err != nil || h.installedBy == operation.ID {
		return err
	}
	data, err := r.source(operation)
	if err != nil {
		return err
	}
	if h.installedBy = operation.ID; operation.New {
		h.staged = data
		return nil
	}
	if operation.Revert {
		r.sim.updates.revert(i)
	}
	r.replaceEtcd(i, data)
	r.change(i, func(h *etcdHost) { h.fenced, h.starting = false, true })
	r.sim.after(r.sim.randomDuration(3*time.Second, 30*time.Second), func() { r.change(i, func(h *etcdHost) { h.starting = false }) })
	return nil
}

func (r *recovery) source(operation restore.Install) (*database, error) {
	if operation.Snapshot != "" {
		return r.readSnapshot(operation.Snapshot)
	}
	var best *database
	for _, survivor := range operation.Survivors {
		h, _, err := r.enter(survivor, operation.ID)
		if err != nil {
			return nil, err
		}
		if h.data != nil && (best == nil || h.data.revision > best.revision) {
			best = h.data
		}
	}
	if best == nil {
		return nil, errors.New("no survivor has an intact database")
	}
	return best, nil
}
