// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/restore"
)

// recovery is the additional state of a run in which etcd loses its quorum, is restored, or is defragmented.
// It is also the etcdrestore.Systems of all processes.
type recovery struct {
	sim *simulation
	// hosts are by provider ID. A host boots before its instance gets bootstrap data.
	hosts     map[string]*etcdHost
	snapshots []*storedSnapshot
	// formerVoters has the voters of each etcd cluster that a restore has replaced, the last time at restoredAt.
	formerVoters [][]*instance
	restoredAt   time.Time
	user         restoreUser
	// unattended is the setting of the policy.
	unattended bool
	// storeFails fails each read of the store, and killing kills processes at the writes and operations of a restore.
	storeFails, killing bool
	// lateUntil is the time until which commands may time out and still arrive.
	lateUntil time.Time
	// workersSilentUntil is the time until which workers run, but answer no commands.
	workersSilentUntil time.Time
	// onStep has the faults that wait for a step of a restore.
	onStep map[restore.Step][]func()
}

// userDelay is the time after the last step at which the user notices a problem at the latest.
const userDelay = 5 * time.Minute

func newRecovery(sim *simulation) *recovery {
	return &recovery{sim: sim, hosts: map[string]*etcdHost{}, onStep: map[restore.Step][]func(){}}
}

// runWithRestores plays the steps, after which the cluster must converge with a user who follows its conditions.
func (sim *simulation) runWithRestores(seed uint64, _ initialCluster, steps []Step) {
	r := newRecovery(sim)
	sim.recovery = r
	r.takeSnapshot()
	r.runUser()
	sim.startProcess()
	end := sim.scheduleSteps(steps)
	sim.checkWakeups(seed, end)
	sim.runUntil(end)
	sim.upgradeWorkers()
	sim.after(userDelay, func() { r.user.watching = true })
	sim.checkConvergence(convergenceTimeout)
}

func (r *recovery) cluster() *clusterv1.Cluster {
	cluster, _ := r.sim.store.Typed(r.sim.find(clusterKind, clusterName)).(*clusterv1.Cluster)
	return cluster
}

// inProgress is false in other kinds of runs.
func (r *recovery) inProgress() bool { return r != nil && restore.InProgress(r.cluster()) }

// acts reports whether the controller of restores is the actor.
func (r *recovery) acts() bool { return r != nil && r.sim.actor.controller == "etcdrestore" }

// onRecord is called when the record of a restore has changed.
func (r *recovery) onRecord() {
	record, _ := restore.RecordOf(r.cluster())
	if record == nil {
		return
	}
	r.sim.logf("the restore is at step %s, unattended: %t: %s", record.Step, record.Request == "", restore.Encode(*record))
	if record.Step == restore.Fencing {
		r.checkBegin(*record)
	}
	for _, fault := range r.onStep[record.Step] {
		r.sim.after(r.sim.randomDuration(0, 50*time.Millisecond), fault)
	}
	delete(r.onStep, record.Step)
}
