// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/hooks"
)

const (
	hangStep      = "the extension hangs"
	garbageStep   = "the extension answers garbage"
	disappearStep = "the extension disappears"
	forgetStep    = "the extension disappears with the status of its ExtensionConfig"
)

var extensionKind = runtimev1.GroupVersion.WithKind(runtimev1.ExtensionConfigKind)

var extensionFault = stepType{maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
	sim.during(step, func() { sim.extension.fault = step.Name }, func() { sim.extension.fault = "" })
	if step.Name != forgetStep {
		return
	}
	// As after a restore, no process has an earlier answer.
	for _, p := range slices.Clone(sim.processes) {
		p.kill("")
	}
	config := sim.store.All(extensionKind.GroupKind())[0]
	sim.deleteObject(config)
	sim.extension.register()
}}

var extensionSteps = map[string]stepType{hangStep: extensionFault, garbageStep: extensionFault, disappearStep: extensionFault, forgetStep: extensionFault}

// drawExtensionSteps has faults near each action of the user.
func drawExtensionSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x686f6f6b))
	own := []string{hangStep, garbageStep, disappearStep, forgetStep}
	others := []string{
		"the process dies during a write and restarts", "the caches are stale because all watches break",
		"the cache of one kind is stale because its watch breaks", "requests time out, some after they were applied",
		"another process takes over while the old leader still runs", "the user changes a variable of the topology",
	}
	steps := []Step{at(397, "the user edits a template of the class", 0, 0)} // no answer for it is cached
	add := func(second int, name string) {
		steps = append(steps, at(second, name, time.Duration(10+random.IntN(50))*time.Second, random.IntN(1000)))
	}
	add(400, "the user upgrades the topology")
	for i, second := range []int{random.IntN(60), 395, 480 + random.IntN(200), 1195} {
		add(second, own[(seed+uint64(i))%4])
		add(second+random.IntN(100), others[random.IntN(len(others))])
	}
	if seed%5 != 3 {
		add(1200, "the user deletes the Cluster")
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return initialCluster{controlPlanes: 1, workers: 1, createdInRun: true, ofClass: true}, steps
}

// runWithExtension creates, upgrades and deletes a cluster of a class with a runtime extension.
func (sim *simulation) runWithExtension(_ uint64, start initialCluster, steps []Step) {
	sim.extension = &extension{sim: sim, asked: map[hooks.Hook]time.Time{}, allowed: map[hooks.Hook]bool{}}
	sim.extension.register()
	sim.applyManifests(start)
	patches, _, _ := unstructured.NestedSlice(sim.find(classKind, className).Object, "spec", "patches")
	external := map[string]any{"name": "external", "external": map[string]any{"generatePatchesExtension": "generatepatches.e"}}
	sim.setField(classKind, className, append(patches, external), "spec", "patches")
	sim.startProcess()
	sim.runUntil(sim.scheduleSteps(steps))
	sim.checkConvergence(convergenceTimeout)
	if !sim.clusterDeleted {
		sim.extension.require("the run ends", hooks.AfterControlPlaneInitialized)
		if sim.extension.allowed[hooks.BeforeClusterUpgrade] {
			sim.extension.require("the run ends", hooks.AfterClusterUpgrade)
		}
	}
}

// newExtensionClient returns the shipped client, whose calls are events.
func (p *process) newExtensionClient() *extensions.Client {
	sim := p.sim
	c := extensions.New(sim.runner.ctx, extensions.Options{Configs: p.cache, Transport: sim.extension.answer, Now: p.localNow, Start: func(call func()) {
		delay := sim.randomDuration(time.Millisecond, 300*time.Millisecond)
		if sim.extension.fault == hangStep {
			delay = hooks.DefaultTimeoutSeconds * time.Second
		}
		sim.after(delay, func() {
			if !p.dead {
				call()
			}
		})
	}})
	sim.after(0, func() { // the steppers exist then
		for i, stepper := range p.steppers {
			c.Subscribe(stepper.Name(), func(key engine.Key) { p.enqueue(i, key, 0) })
		}
	})
	return c
}
