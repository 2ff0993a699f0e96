// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

const (
	noSurgeStep  = "the user chooses rollouts that delete first"
	ageStep      = "the user sets a maximum age that all Machines have"
	overrideStep = "the user overrides the windows"
	patchStep    = "the user approves a patch version"
	scaleStep    = "the user scales the workers"

	patchVersion = "v1.36.4"
)

var windowSteps = map[string]core.StepType{
	noSurgeStep: {Do: func(sim *core.Simulation, _ core.Step) {
		sim.SetField(controlPlane.kind, controlPlane.name, int64(0), "spec", "rollout", "strategy", "rollingUpdate", "maxSurge")
		sim.SetField(workers.kind, workers.name, map[string]any{"maxSurge": int64(0), "maxUnavailable": int64(1)}, "spec", "rollout", "strategy", "rollingUpdate")
	}},
	ageStep: {Do: func(sim *core.Simulation, _ core.Step) {
		sim.SetField(policyKind, policyName, int64(5), "spec", "maxMachineAgeDays")
		expectNone(sim, "is too old", func(machine *clusterv1.Machine) bool {
			return machine.CreationTimestamp.AddDate(0, 0, 5).Before(sim.Now)
		})
	}},
	patchStep: {Do: func(sim *core.Simulation, _ core.Step) {
		// The policy refuses a cluster whose images would not fit the version.
		sim.RemoveField(core.TemplateKind, "c-1", "spec", "template", "spec", "customImage")
		sim.RemoveField(core.TemplateKind.GroupVersion().WithKind("DockerMachinePool"), pool.name, "spec", "template", "customImage")
		if sim.OfClass {
			sim.SetField(core.ClusterKind, core.ClusterName, []any{map[string]any{"name": "image", "value": "node:" + patchVersion}}, "spec", "topology", "variables")
		}
		sim.SetField(policyKind, policyName, []any{patchVersion, core.NewVersion}, "spec", "patchVersions", "versions")
		expectNone(sim, "lacks the patch", func(machine *clusterv1.Machine) bool { return machine.Spec.Version != patchVersion })
	}},
	overrideStep: {MaxDuration: time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		r, until := core.StateOf[run](sim), sim.Now.Add(step.Duration)
		r.allowed = append(r.allowed, period{from: sim.Now, until: until})
		sim.SetField(core.ClusterKind, core.ClusterName, until.Format(time.RFC3339), "metadata", "annotations", maintenancev1.OpenUntilAnnotation)
	}},
}

// expectNone adds a goal for the end of the run.
func expectNone(sim *core.Simulation, problem string, has func(*clusterv1.Machine) bool) {
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, func(*unstructured.Unstructured) (problems []string) {
		for _, machine := range sim.Invariants.Machines(has) {
			problems = append(problems, "Machine "+machine.Name+" "+problem)
		}
		return problems
	})
}

// changes are the kinds of planned work. Each seed has the next one.
var changes = []struct {
	start core.InitialCluster
	steps []string
}{
	{core.Small, []string{updates.MinorStep}},
	{core.Large, []string{updates.PatchStep}},
	{core.Large, []string{noSurgeStep, updates.FlagStep}},
	{core.Large, []string{updates.OnlyStep, updates.PatchStep}},
	{core.Small, []string{updates.IfPossibleStep, updates.MinorStep}},
	{core.WithPool, []string{ageStep}},
	{core.Small, []string{updates.IfPossibleStep, ageStep, "the certificates of the control plane expire soon"}},
	{core.WithPool, []string{"the user changes the image of the pool", "the user changes the template of the workers"}},
	{core.WithPool, []string{"the user rotates the authorities"}},
	{core.OfClass, []string{"the user upgrades the topology"}},
	{core.OfClass, []string{patchStep}},
	{core.WithPool, []string{patchStep}},
}

var faults = []string{
	"the process dies during a write and restarts", "another process takes over while the old leader still runs",
	"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
	"requests time out, some after they were applied", "the workload cluster is unreachable", "the disruption budget allows no eviction", "the cloud is slow",
}

// drawSteps returns a change, work that must not wait before each window, and faults around the short one.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random, change := rand.New(rand.NewPCG(seed, 0x77696e646f77)), changes[seed%uint64(len(changes))]
	var steps []core.Step
	for i, name := range change.steps {
		steps = append(steps, core.At(10+i, name, 0, 3+updates.InBoth)) // an odd choice is the other image or template
	}
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			lasts := time.Duration(float64(min(core.StepTypes[name].MaxDuration, updates.LongestFault)) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, core.At(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	urgent := []string{"an instance of a worker dies", "an instance of a worker dies"}
	if change.start.ControlPlanes > 1 {
		urgent = append(urgent, "an instance of the control plane dies")
	}
	if !change.start.OfClass {
		urgent = append(urgent, scaleStep, scaleStep)
	}
	if change.start.WithPool {
		urgent = append(urgent, "the user scales the pool")
	}
	opening := int(firstOpening.Seconds())
	draw(1, 30, 120, urgent...)
	draw(random.IntN(2), 15, 120, faults...)
	draw(random.IntN(4)/3, 600, 60, overrideStep)
	draw(random.IntN(3), opening, 90, faults...)
	draw(1, opening+240, 240, urgent...)
	slices.SortStableFunc(steps, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return change.start, steps
}
