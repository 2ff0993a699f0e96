// SPDX-License-Identifier: Apache-2.0

package rebuilds

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/machineheal"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/reboots"
)

// run is the additional state of a run with rebuilds. It is also the machineheal.Nodes and the operator of all processes.
type run struct {
	*core.WorkloadCluster
	disks map[*core.Instance]disk
	// onCommand has the faults that follow the next command of the agent with a verb.
	onCommand map[string][]func(*core.Instance)
}

func runOf(sim *core.Simulation) *run { return core.StateOf[run](sim) }

func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	r := &run{WorkloadCluster: sim.Workload, disks: map[*core.Instance]disk{}, onCommand: map[string][]func(*core.Instance){}}
	sim.Attach(r)
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		return append(list, core.Adapt(next, machineheal.Controller(r, true)))
	})
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, func(_ *core.Process, operators map[string]engine.Operator) []forecast.Controller {
		operators[healing.System] = r
		return nil
	})
	sim.Hooks.OnKubeletStart = append(sim.Hooks.OnKubeletStart, r.startMember)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, onChange)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, r.unmetGoals)
	sim.After(0, r.followConditions)
	reboots.Play(sim, seed, start, steps)
}

func onChange(sim *core.Simulation, before, after *unstructured.Unstructured) {
	if before == nil || after == nil || after.GetKind() != core.MachineKind.Kind {
		return
	}
	if record := healing.RecordOf(after); record.Message() != healing.RecordOf(before).Message() {
		sim.Logf("the repair of %s is at step %s: %s", after.GetName(), record.Step, record.Message())
	}
	if sim.Actor.Process != nil && before.GetDeletionTimestamp() == nil && after.GetDeletionTimestamp() != nil {
		if seen := sim.ObservedByActor(core.MachineKind.GroupKind(), client.ObjectKeyFromObject(after)); seen != nil && healing.RecordOf(seen).Rebuilding() {
			sim.ReportViolation(invariantMachineKept, "%s deletes %s", sim.Actor, core.KindAndName(after))
		}
	}
}

func (r *run) unmetGoals(*unstructured.Unstructured) (problems []string) {
	for _, machine := range r.Sim.Store.All(core.MachineKind.GroupKind()) {
		if healing.RecordOf(machine).Active() || core.ConditionFields(machine, healing.Condition) != nil {
			problems = append(problems, core.KindAndName(machine)+" is not repaired")
		}
	}
	for _, m := range r.Members() {
		if !m.Running {
			problems = append(problems, "the etcd member of "+m.Instance.Name+" does not run")
		}
	}
	return problems
}
