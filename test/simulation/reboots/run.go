// SPDX-License-Identifier: Apache-2.0

package reboots

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/controllers/hostreboot"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// run is the additional state of a run with reboots. It is also the hostreboot.Nodes and the operator of all processes.
type run struct {
	sim *core.Simulation
	// hosts have the names of their Machines.
	hosts map[string]*host
	// stoppedBy has the Machine at which an attempt has failed, by the ID of its patch.
	stoppedBy map[string]string
	// onStep lists faults by the awaited step of a Machine.
	onStep map[hostcare.Step][]func(*host)
	// patchFails and bootHangs are for the next host. killing kills processes at the writes and operations of hostreboot.
	patchFails, bootHangs, killing bool
}

func runOf(sim *core.Simulation) *run { return core.StateOf[run](sim) }

// Play runs the steps, after which the cluster must converge with a user who continues or cancels reboots that have stopped.
func Play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	r := &run{sim: sim, hosts: map[string]*host{}, stoppedBy: map[string]string{}, onStep: map[hostcare.Step][]func(*host){}}
	sim.Attach(r)
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		return append(list, core.Adapt(next, hostreboot.Controller(r)))
	})
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, func(_ *core.Process, operators map[string]engine.Operator) []forecast.Controller {
		operators[hostcare.System] = r
		return nil
	})
	sim.Hooks.KillsActor = append(sim.Hooks.KillsActor, func() bool { return r.killing && sim.Actor.Controller == "hostreboot" && sim.Chance(0.3) })
	sim.Hooks.OnKubeletStart = append(sim.Hooks.OnKubeletStart, r.onKubeletStart)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, r.onChange)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, r.unmetGoals)
	for _, i := range sim.Cloud.RunningInstances(func(*core.Instance) bool { return true }) {
		r.onKubeletStart(i)
	}
	sim.After(0, r.followMessages)
	sim.Play(seed, start, steps)
}

// all returns the hosts that have a Machine, control planes first.
func (r *run) all() (list []*host) {
	for _, machine := range r.sim.Store.All(core.MachineKind.GroupKind()) {
		if h := r.hosts[machine.GetName()]; h != nil {
			list = append(list, h)
		}
	}
	return list
}

func (r *run) recordOf(h *host) hostcare.Record {
	if machine := r.sim.Find(core.MachineKind, h.Name); machine != nil {
		return hostcare.RecordOf(machine)
	}
	return hostcare.Record{}
}

func (r *run) onChange(sim *core.Simulation, before, after *unstructured.Unstructured) {
	if before == nil || before.GetKind() != core.MachineKind.Kind || r.hosts[before.GetName()] == nil {
		return
	}
	h := r.hosts[before.GetName()]
	if r.playProvider(h, after); after == nil {
		return
	}
	r.checkHealthCheck(h, before, after)
	record := hostcare.RecordOf(after)
	if record.Step == hostcare.RecordOf(before).Step {
		return
	}
	sim.Logf("the care of %s is at step %s", h.Name, cmp.Or(record.Step, "Done"))
	switch {
	case record.Maintenance && record.Step == hostcare.Away && h.requested:
		r.checkStop(h, record)
		h.inWorkshop = true
		sim.After(sim.RandomDuration(time.Second, 30*time.Second), func() {
			if h.inWorkshop {
				r.switchOff(h)
			}
		})
	case !record.Maintenance && record.Step == hostcare.Draining && !h.ControlPlane && !hostcare.RecordOf(before).OutOfService():
		r.checkWorkers(h)
	case !record.Maintenance && record.Step == hostcare.Failed:
		r.stoppedBy[record.PatchID()] = h.Name
	}
	for _, fault := range r.onStep[record.Step] {
		sim.After(0, func() { fault(h) })
	}
	delete(r.onStep, record.Step)
}

func (r *run) unmetGoals(cluster *unstructured.Unstructured) (problems []string) {
	request := hostcare.RunOf(cluster)
	if request.Active() {
		problems = append(problems, "the reboots have not ended: "+request.Stopped+request.Waiting)
	}
	for _, h := range r.all() {
		node := r.sim.Workload.Node(h.Instance)
		for problem, exists := range map[string]bool{
			"has a record":                r.recordOf(h).Step != "",
			"is not in the endpoint":      h.withdrawn,
			"has not rebooted":            h.RestartedAt.Before(h.dueSince) && !request.Canceled,
			"is kept from the autoscaler": node != nil && node.GetAnnotations()["cluster-autoscaler.kubernetes.io/scale-down-disabled"] != "",
			"has the wrong cordon":        node != nil && (core.IsCordoned(node) != h.cordoned || node.GetAnnotations()[inplace.CordonAnnotation] != ""),
		} {
			if exists {
				problems = append(problems, h.Name+" "+problem)
			}
		}
	}
	slices.Sort(problems)
	return problems
}
