// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/etcdrestore"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Run is the additional state of a run in which etcd loses its quorum, is restored, or is defragmented.
// It is also the etcdrestore.Systems of all processes.
type Run struct {
	Sim     *core.Simulation
	Updater Updater
	// hosts are by provider ID. A host boots before its instance gets bootstrap data.
	hosts     map[string]*Host
	Snapshots []*StoredSnapshot
	// formerVoters has the voters of each etcd cluster that a restore has replaced, the last time at restoredAt.
	formerVoters [][]*core.Instance
	restoredAt   time.Time
	user         restoreUser
	// unattended is the setting of the policy.
	unattended bool
	// StoreFails fails each read of the store, and killing kills processes at the writes and operations of a restore.
	StoreFails, killing bool
	// lateUntil is the time until which commands may time out and still arrive.
	lateUntil time.Time
	// workersSilentUntil is the time until which workers run, but answer no commands.
	workersSilentUntil time.Time
	// onStep has the faults that wait for a step of a restore.
	onStep map[restore.Step][]func()
}

// userDelay is the time after the last step at which the user notices a problem at the latest.
const userDelay = 5 * time.Minute

// Attach adds the data of etcd and the controller of restores to a simulation.
func Attach(sim *core.Simulation) *Run {
	r := &Run{Sim: sim, Updater: noUpdater{}, hosts: map[string]*Host{}, onStep: map[restore.Step][]func(){}}
	sim.Attach(r)
	sim.Hooks.EtcdData = r
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		// It is not last, because the wakeup check counts later reads of all controllers as reads of the last one.
		return slices.Insert(list, 0, core.Adapt(next, etcdrestore.Controller(r, engine.Key{})))
	})
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, func(p *core.Process, operators map[string]engine.Operator) []forecast.Controller {
		operators[restore.System] = operator{p}
		return nil
	})
	sim.Hooks.KillsActor = append(sim.Hooks.KillsActor, func() bool { return r.acts() && r.killing && r.Sim.Chance(0.3) })
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, r.onChange)
	sim.Hooks.OnWorkloadWrite = append(sim.Hooks.OnWorkloadWrite, r.checkNodeKept)
	sim.Hooks.OnKubeletStart = append(sim.Hooks.OnKubeletStart, r.registerAgain, r.renewLease)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, r.unmetGoals)
	return r
}

func runOf(sim *core.Simulation) *Run { return core.StateOf[Run](sim) }

// play runs the steps, after which the cluster must converge with a user who follows its conditions.
func play(sim *core.Simulation, seed uint64, _ core.InitialCluster, steps []core.Step) {
	r := Attach(sim)
	r.TakeSnapshot()
	r.runUser()
	sim.StartProcess()
	end := sim.ScheduleSteps(steps)
	sim.CheckWakeups(seed, end)
	sim.RunUntil(end)
	sim.UpgradeWorkers()
	sim.After(userDelay, func() { r.user.watching = true })
	sim.CheckConvergence(core.ConvergenceTimeout)
}

func (r *Run) Cluster() *clusterv1.Cluster {
	cluster, _ := r.Sim.Store.Typed(r.Sim.Find(core.ClusterKind, core.ClusterName)).(*clusterv1.Cluster)
	return cluster
}

// InProgress reports whether a restore runs.
func (r *Run) InProgress() bool { return restore.InProgress(r.Cluster()) }

// acts reports whether the controller of restores is the actor.
func (r *Run) acts() bool { return r.Sim.Actor.Controller == "etcdrestore" }

func (r *Run) onChange(side *core.Simulation, before, after *unstructured.Unstructured) {
	const record = clusterv1.EtcdRestoreAnnotation
	if side == side.Home() && before != nil && after != nil && after.GetAnnotations()[record] != before.GetAnnotations()[record] {
		r.onRecord()
	}
}

// onRecord is called when the record of a restore has changed.
func (r *Run) onRecord() {
	record, _ := restore.RecordOf(r.Cluster())
	if record == nil {
		return
	}
	r.Sim.Logf("the restore is at step %s, unattended: %t: %s", record.Step, record.Request == "", restore.Encode(*record))
	if record.Step == restore.Fencing {
		r.checkBegin(*record)
	}
	for _, fault := range r.onStep[record.Step] {
		r.Sim.After(r.Sim.RandomDuration(0, 50*time.Millisecond), fault)
	}
	delete(r.onStep, record.Step)
}
