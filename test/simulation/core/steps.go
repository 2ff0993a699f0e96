// SPDX-License-Identifier: Apache-2.0

package core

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
	// Name is a key of StepTypes.
	Name string
	// Duration is zero for steps that have an immediate effect only.
	Duration time.Duration
	// Choice selects the target among several candidates.
	Choice int
}

func (step Step) String() string {
	at := fmt.Sprintf("%3d:%02d  %s", int(step.At.Minutes()), int(step.At.Seconds())%60, step.Name)
	if step.Duration > 0 && StepTypes[step.Name].MaxDuration > 0 {
		at += fmt.Sprintf(", for %s", step.Duration.Truncate(time.Second))
	}
	return at
}

// StepType defines a kind of user action or fault.
type StepType struct {
	DrawSeed uint64
	// Weight is the frequency relative to other steps; 0 for steps that are never drawn.
	Weight      int
	MaxDuration time.Duration
	Do          func(sim *Simulation, step Step)
}

// StepTypes has the steps of all kinds of runs, by name.
var StepTypes = map[string]StepType{}

func init() {
	AddSteps(userActions, classActions, poolActions, firstMachineActions, faults)
	MarkOrdinary("the user scales the workers", "the user scales the control plane", "the user upgrades the control plane",
		"the user upgrades everything at once", "the user changes the template of the workers", "the user deletes a worker Machine",
		"the user annotates a worker for deletion and scales down", "the user cordons a worker and deletes its Machine", "the user rotates the authorities",
		"the user deletes the Cluster", "the user upgrades the topology", "the user changes a variable of the topology", "the user changes labels in the class",
		"the user edits a template of the class", "the user scales the pool", "the user changes the image of the pool", "the user deletes the pool",
		"the controllers are replaced by another version", "the cloud is slow")
}

// AddSteps is for the init function of a kind of runs. Its steps need the weight 0, or the main kind would draw them.
func AddSteps(groups ...map[string]StepType) {
	for _, group := range groups {
		for name, stepType := range group {
			do := stepType.Do
			stepType.Do = func(sim *Simulation, step Step) {
				if !ordinarySteps[name] {
					sim.NoteFault()
				}
				do(sim, step)
				if !sim.hadFault && sim.versionsDiffer() {
					sim.NoteFault()
				}
			}
			StepTypes[name] = stepType
		}
	}
}

// PickName picks a random name. Each entry has a DrawSeed, an arbitrary number that must never change:
// every name draws from its own sequence, so that a new or renamed entry leaves most runs as they are.
func PickName[T any](seed, turn uint64, entries map[string]T, draw func(T) (drawSeed uint64, weight int)) string {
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

// DrawSteps returns steps of the given names that begin within a period.
func DrawSteps(random *rand.Rand, count int, period time.Duration, names ...string) (steps []Step) {
	for range count {
		step := At(random.IntN(int(period.Seconds())), names[random.IntN(len(names))], 0, random.IntN(1000))
		step.Duration = time.Duration(float64(StepTypes[step.Name].MaxDuration) * random.Float64()).Truncate(time.Second)
		steps = append(steps, step)
	}
	return steps
}

// InOrder merges lists of steps.
func InOrder(lists ...[]Step) []Step {
	return slices.SortedStableFunc(slices.Values(slices.Concat(lists...)), func(a, b Step) int { return cmp.Compare(a.At, b.At) })
}

// StepNames returns the names of all user actions and faults, sorted.
func StepNames() []string { return slices.Sorted(maps.Keys(StepTypes)) }

// ScheduleSteps schedules all steps and returns the time at which the last one is over.
func (sim *Simulation) ScheduleSteps(steps []Step) time.Time {
	end := sim.Now
	for _, step := range steps {
		sim.After(step.At, func() {
			sim.Logf("* %s", step.Name)
			StepTypes[step.Name].Do(sim, step)
		})
		if over := sim.Now.Add(step.At + step.Duration); over.After(end) {
			end = over
		}
	}
	return end
}

// During calls begin now and end after the duration of the step.
func (sim *Simulation) During(step Step, begin, end func()) {
	begin()
	sim.After(step.Duration, func() {
		sim.Logf("* it is over: %s", step.Name)
		end()
	})
}
