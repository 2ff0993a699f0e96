// SPDX-License-Identifier: Apache-2.0

package rebuilds

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/reboots"
)

const (
	damageStep = "the database of an etcd member is damaged"
	forceStep  = "the user requests the rebuild of an etcd member"
	killStep   = "the process will die during a rebuild"
	powerStep  = "a host will lose power during its rebuild"
	deleteStep = "the user will delete a Machine during its rebuild"
	changeStep = "the user will upgrade during a rebuild"
)

// rebuildSteps have no weight, so the other kinds of runs never draw them.
var rebuildSteps = map[string]core.StepType{
	damageStep: onMember((*run).damage),
	forceStep:  onMember(func(r *run, m core.Member) { r.requestRepair(m.Instance.Name, true) }),
	killStep: afterCommand(func(sim *core.Simulation, _ *core.Instance) {
		for _, p := range slices.Clone(sim.Processes) {
			p.Kill(" during a rebuild")
		}
	}),
	powerStep: afterCommand(func(sim *core.Simulation, i *core.Instance) {
		sim.Workload.SetRunning(i, false)
		sim.After(sim.RandomDuration(10*time.Second, 4*time.Minute), func() { sim.Workload.SetRunning(i, true) })
	}),
	deleteStep: afterCommand(func(sim *core.Simulation, i *core.Instance) { sim.DeleteIfExists(core.MachineKind, i.Name) }),
	changeStep: afterCommand(func(sim *core.Simulation, _ *core.Instance) {
		core.StepTypes["the user upgrades everything at once"].Do(sim, core.Step{})
	}),
}

func onMember(do func(*run, core.Member)) core.StepType {
	return core.StepType{Do: func(sim *core.Simulation, step core.Step) {
		members := sim.Workload.Members()
		do(runOf(sim), members[step.Choice%len(members)])
	}}
}

func afterCommand(do func(*core.Simulation, *core.Instance)) core.StepType {
	verbs := []string{"remove", "set-aside", "add", "join", "promote"}
	return core.StepType{Do: func(sim *core.Simulation, step core.Step) {
		r, verb := runOf(sim), verbs[step.Choice%len(verbs)]
		r.onCommand[verb] = append(r.onCommand[verb], func(i *core.Instance) {
			sim.Logf("* now, for %s: %s", i.Name, step.Name)
			do(sim, i)
		})
	}}
}

// damage leaves a majority with data, because its loss is the subject of package restores.
func (r *run) damage(m core.Member) {
	lost := slices.ContainsFunc(r.Members(), func(other core.Member) bool {
		return other.Instance.EtcdDown || other.Instance.Terminated || other.Learner
	})
	if lost || len(r.Etcd.Members) < 3 || !m.Running {
		return
	}
	i := m.Instance
	r.Sim.Logf("  member: %s", i.Name)
	r.disks[i], i.EtcdDown, i.StoppedAt = disk{damaged: true, joined: r.disks[i].joined}, true, r.Sim.Now
	_ = r.ChangeEtcd(func() error { r.Etcd.Stop(m.ID); return nil })
}

// requestRepair is slipway repair machine.
func (r *run) requestRepair(name string, force bool) {
	if machine := r.Sim.Find(core.MachineKind, name); machine != nil && !healing.RecordOf(machine).Active() {
		record := healing.RecordOf(machine).Next(r.Sim.Now)
		record.ByUser, record.Force = true, force
		r.Sim.SetField(core.MachineKind, name, records.Encode(record), "metadata", "annotations", healing.RecordAnnotation)
	}
}

// followConditions runs the command where a condition asks for it. No user of these runs removes a member, so only the limit on rebuilds can be the cause.
func (r *run) followConditions() {
	r.Sim.After(10*time.Minute, r.followConditions)
	for _, machine := range slices.Clone(r.Sim.Store.All(core.MachineKind.GroupKind())) {
		if held, _ := healing.Held.First((&contract.Object{Unstructured: machine, Contract: contract.V1Beta2}).Conditions()); held.Reason == healing.OnRequest {
			_, message := core.Condition(machine, healing.Condition)
			if len(healing.RecordOf(machine).Rebuilds) < 2 {
				r.Sim.ReportViolation(invariantUnattended, "%s: %s", core.KindAndName(machine), message)
			}
			r.requestRepair(machine.GetName(), false)
		}
	}
}

var scenarios = map[string]core.Scenario{
	"a damaged member is rebuilt across a crash": {DrawSeed: 0x1f6c93e0b74ad258, Start: reboots.Large, Steps: []core.Step{
		core.At(0, killStep, 0, 2), core.At(0, damageStep, 0, 0),
	}},
	"a rebuild is requested while another member is off": {DrawSeed: 0xa4d80257c3e9b16f, Start: reboots.Large, Steps: []core.Step{
		core.At(0, "an instance of the control plane is stopped for a while", 35*time.Second, 0), core.At(5, forceStep, 0, 0), core.At(5, forceStep, 0, 1),
	}},
	"an upgrade begins during a rebuild": {DrawSeed: 0x5b3e7f91d60c28a4, Start: reboots.Large, Steps: []core.Step{
		core.At(0, changeStep, 0, 0), core.At(0, powerStep, 0, 0), core.At(5, forceStep, 0, 1),
	}},
}

func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x72656275696c64))
	return reboots.Large, core.InOrder(
		core.DrawSteps(random, random.IntN(2), time.Second, killStep, powerStep, deleteStep, changeStep),
		core.DrawSteps(random, 1+random.IntN(2), time.Minute, damageStep, damageStep, forceStep),
		core.DrawSteps(random, random.IntN(2), time.Minute, reboots.RebootStep, reboots.MaintainStep),
		core.DrawSteps(random, random.IntN(3), 2*time.Minute, reboots.Disturbances...),
	)
}
