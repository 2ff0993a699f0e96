// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// Step is one user action or fault of a run.
type Step struct {
	// At is the time since the start of the run.
	At time.Duration
	// Name is a key of stepTypes.
	Name string
	// Duration is zero for steps that have an immediate effect only.
	Duration time.Duration
	// Choice selects the target among several candidates.
	Choice int
}

func (step Step) String() string {
	at := fmt.Sprintf("%3d:%02d  %s", int(step.At.Minutes()), int(step.At.Seconds())%60, step.Name)
	if step.Duration > 0 && stepTypes[step.Name].maxDuration > 0 {
		at += fmt.Sprintf(", for %s", step.Duration.Truncate(time.Second))
	}
	return at
}

// stepType defines a kind of user action or fault.
type stepType struct {
	drawSeed uint64
	// weight is the frequency relative to other steps; 0 for steps that are never drawn.
	weight      int
	maxDuration time.Duration
	do          func(sim *simulation, step Step)
}

var stepTypes map[string]stepType

func init() {
	stepTypes = maps.Clone(extensionSteps)
	for _, group := range []map[string]stepType{
		userActions, classActions, poolActions, faults, hostSteps(), moveSteps, restoreSteps, updateSteps, mixedSteps, volumeSteps,
	} {
		maps.Copy(stepTypes, group)
	}
}

// pickName picks a random name. Each entry has a drawSeed, an arbitrary number that must never change:
// every name draws from its own sequence, so that a new or renamed entry leaves most runs as they are.
func pickName[T any](seed, turn uint64, entries map[string]T, draw func(T) (drawSeed uint64, weight int)) string {
	picked, least := "", math.Inf(1)
	for name, entry := range entries {
		drawSeed, weight := draw(entry)
		number := rand.New(rand.NewPCG(drawSeed, seed<<8|turn)).ExpFloat64() / float64(weight)
		if number < least || number == least && name < picked {
			picked, least = name, number
		}
	}
	return picked
}

// StepNames returns the names of all user actions and faults, sorted.
func StepNames() []string { return slices.Sorted(maps.Keys(stepTypes)) }

// stepPeriod is the time in which random steps begin.
const stepPeriod = 12 * time.Minute

// drawMainSteps returns the initial cluster and the steps of a seed.
func drawMainSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x776179))
	start := initialCluster{controlPlanes: 3, workers: 2}
	switch random.IntN(10) {
	case 0, 1, 2:
		start = initialCluster{controlPlanes: 1, workers: 2}
	case 3:
		start = initialCluster{controlPlanes: 1, workers: 1, createdInRun: true}
	case 4:
		start = initialCluster{controlPlanes: 3, workers: 1, createdInRun: true}
	}
	var drawn []Step
	for i := range 2 + random.IntN(6) {
		name := pickName(seed, uint64(i), stepTypes, func(t stepType) (uint64, int) { return t.drawSeed, t.weight })
		step := Step{At: time.Duration(random.Int64N(int64(stepPeriod))).Truncate(time.Second), Name: name, Choice: random.IntN(1000)}
		if lasts := stepTypes[name].maxDuration; lasts > 0 {
			// Short durations are more likely than long ones.
			step.Duration = max(time.Duration(float64(lasts)*random.Float64()*random.Float64()), time.Second).Truncate(time.Second)
		}
		drawn = append(drawn, step)
	}
	if random.IntN(12) == 0 {
		ends := []string{
			"the user deletes the Cluster", "the user deletes the Cluster", "the user deletes the Cluster with --cascade=foreground",
			"the user deletes all manifests at once",
		}
		drawn = append(drawn, Step{At: stepPeriod + time.Duration(random.Int64N(int64(3*time.Minute))), Name: ends[random.IntN(4)]})
	}
	slices.SortFunc(drawn, func(a, b Step) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Name, b.Name)) })
	return start, drawn
}

// scheduleSteps schedules all steps and returns the time at which the last one is over.
func (sim *simulation) scheduleSteps(steps []Step) time.Time {
	end := sim.now
	for _, step := range steps {
		sim.after(step.At, func() {
			sim.logf("* %s", step.Name)
			stepTypes[step.Name].do(sim, step)
		})
		if over := sim.now.Add(step.At + step.Duration); over.After(end) {
			end = over
		}
	}
	return end
}

// during calls begin now and end after the duration of the step.
func (sim *simulation) during(step Step, begin, end func()) {
	begin()
	sim.after(step.Duration, func() {
		sim.logf("* it is over: %s", step.Name)
		end()
	})
}
