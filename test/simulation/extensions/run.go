// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/extensionconfig"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const (
	hangStep      = "the extension hangs"
	garbageStep   = "the extension answers garbage"
	disappearStep = "the extension disappears"
	forgetStep    = "the extension disappears with the status of its ExtensionConfig"
)

var extensionKind = runtimev1.GroupVersion.WithKind(runtimev1.ExtensionConfigKind)

var extensionFault = core.StepType{MaxDuration: 5 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
	e := core.StateOf[extension](sim)
	sim.During(step, func() { e.fault = step.Name }, func() { e.fault = "" })
	if step.Name != forgetStep {
		return
	}
	// As after a restore, no process has an earlier answer.
	for _, p := range slices.Clone(sim.Processes) {
		p.Kill("")
	}
	config := sim.Store.All(extensionKind.GroupKind())[0]
	sim.DeleteObject(config)
	e.register()
}}

var extensionSteps = map[string]core.StepType{hangStep: extensionFault, garbageStep: extensionFault, disappearStep: extensionFault, forgetStep: extensionFault}

// drawSteps has faults near each action of the user.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x686f6f6b))
	own := []string{hangStep, garbageStep, disappearStep, forgetStep}
	others := []string{
		"the process dies during a write and restarts", "the caches are stale because all watches break",
		"the cache of one kind is stale because its watch breaks", "requests time out, some after they were applied",
		"another process takes over while the old leader still runs", "the user changes a variable of the topology",
	}
	steps := []core.Step{core.At(397, "the user edits a template of the class", 0, 0)} // no answer for it is cached
	add := func(second int, name string) {
		steps = append(steps, core.At(second, name, time.Duration(10+random.IntN(50))*time.Second, random.IntN(1000)))
	}
	add(400, "the user upgrades the topology")
	for i, second := range []int{random.IntN(60), 395, 480 + random.IntN(200), 1195} {
		add(second, own[(seed+uint64(i))%4])
		add(second+random.IntN(100), others[random.IntN(len(others))])
	}
	if seed%5 != 3 {
		add(1200, "the user deletes the Cluster")
	}
	slices.SortStableFunc(steps, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return core.InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true, OfClass: true}, steps
}

// play creates, upgrades and deletes a cluster of a class with a runtime extension.
func play(sim *core.Simulation, _ uint64, start core.InitialCluster, steps []core.Step) {
	e := &extension{sim: sim, asked: map[hooks.Hook]time.Time{}, allowed: map[hooks.Hook]bool{}}
	sim.Attach(e)
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		return append(list, core.Adapt(next, extensionconfig.Controller()))
	})
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, e.connect)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, e.checkWrite)
	e.register()
	sim.ApplyManifests(start)
	patches, _, _ := unstructured.NestedSlice(sim.Find(core.ClassKind, core.ClassName).Object, "spec", "patches")
	external := map[string]any{"name": "external", "external": map[string]any{"generatePatchesExtension": "generatepatches.e"}}
	sim.SetField(core.ClassKind, core.ClassName, append(patches, external), "spec", "patches")
	sim.StartProcess()
	sim.RunUntil(sim.ScheduleSteps(steps))
	sim.CheckConvergence(core.ConvergenceTimeout)
	if !sim.ClusterDeleted {
		e.require("the run ends", hooks.AfterControlPlaneInitialized)
		if e.allowed[hooks.BeforeClusterUpgrade] {
			e.require("the run ends", hooks.AfterClusterUpgrade)
		}
	}
}

// connect gives a process the shipped client, whose calls are events.
func (e *extension) connect(p *core.Process, operators map[string]engine.Operator) []forecast.Controller {
	sim := p.Sim
	c := extensions.New(sim.Runner.Context, extensions.Options{Configs: p.Cache, Transport: e.answer, Now: p.LocalNow, Start: func(call func()) {
		delay := sim.RandomDuration(time.Millisecond, 300*time.Millisecond)
		if e.fault == hangStep {
			delay = hooks.DefaultTimeoutSeconds * time.Second
		}
		sim.After(delay, func() {
			if !p.Dead {
				call()
			}
		})
	}})
	sim.After(0, func() { // the steppers exist then
		for i, stepper := range p.Steppers {
			c.Subscribe(stepper.Name(), func(key engine.Key) { p.Enqueue(i, key, 0) })
		}
	})
	operators[hooks.System] = c
	return nil
}
