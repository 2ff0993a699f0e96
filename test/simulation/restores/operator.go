// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
)

var errLaterRestore = errors.New("a later restore has used the machine")

// operator runs the operations of package restore. They fail in the ways of writes, and may arrive after their process has died.
type operator struct{ process *core.Process }

func (o operator) Operate(_ context.Context, operation plan.Operation) error {
	sim, r := o.process.Sim, runOf(o.process.Sim)
	return o.process.Operate(operation, func() error {
		if _, local := operation.(restore.Verify); !local && r.lateUntil.After(sim.Now) && sim.Chance(0.5) {
			sim.After(sim.RandomDuration(0, r.lateUntil.Sub(sim.Now)), func() { sim.Logf("arrives late: %s: %v", operation, r.operate(operation)) })
			return core.ErrTimeout
		}
		return r.operate(operation)
	})
}

func (r *Run) operate(operation plan.Operation) error {
	switch operation := operation.(type) {
	case restore.Verify:
		_, err := r.source(restore.Install(operation))
		return err
	case restore.Fence:
		h, i, err := r.enter(operation.Machine, operation.ID)
		if err == nil && i != nil && h.installedBy != operation.ID {
			r.Change(i, func(h *Host) { h.Fenced, h.fencedBy = true, operation.ID })
			r.Updater.Abort(i)
		}
		return err
	case restore.Install:
		return r.install(operation)
	case restore.RestartKubelets:
		for _, machine := range operation.Machines {
			if h, i, err := r.enter(machine, operation.ID); err == nil && i != nil && h.restartedBy != operation.ID {
				h.restartedBy = operation.ID
				r.Sim.After(r.Sim.RandomDuration(time.Second, 90*time.Second), func() {
					h.mayRegister = true
					r.Sim.Workload.StartKubelet(i)
				})
			}
		}
		return nil
	}
	return fmt.Errorf("unsupported operation %T", operation)
}

// enter begins a command of a restore on a machine.
func (r *Run) enter(machine plan.Ref, id int64) (*Host, *core.Instance, error) {
	switch _, h, i := r.reach(machine.Name); {
	case h == nil, i != nil && !i.ControlPlane && r.Sim.Now.Before(r.workersSilentUntil):
		return nil, nil, core.ErrNoAnswer
	case max(h.fencedBy, h.installedBy, h.restartedBy) > id:
		return nil, nil, errLaterRestore
	default:
		return h, i, nil
	}
}

func (r *Run) install(operation restore.Install) error {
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
		r.Updater.Revert(i)
	}
	r.replaceEtcd(i, data)
	r.Change(i, func(h *Host) { h.Fenced, h.starting = false, true })
	r.Sim.After(r.Sim.RandomDuration(3*time.Second, 30*time.Second), func() { r.Change(i, func(h *Host) { h.starting = false }) })
	return nil
}

func (r *Run) source(operation restore.Install) (*Database, error) {
	if operation.Snapshot != "" {
		return r.readSnapshot(operation.Snapshot)
	}
	var best *Database
	for _, survivor := range operation.Survivors {
		h, _, err := r.enter(survivor, operation.ID)
		if err != nil {
			return nil, err
		}
		if h.Data != nil && (best == nil || h.Data.revision > best.revision) {
			best = h.Data
		}
	}
	if best == nil {
		return nil, errors.New("no survivor has an intact database")
	}
	return best, nil
}
