// SPDX-License-Identifier: Apache-2.0

package core

import (
	"maps"
	"slices"
)

// Kind is a kind of runs. Each kind has its own sequence of seeds.
type Kind struct {
	Name string
	// SeedsInCI is the number of seeds, from 1, that the full tier runs. The gate runs a tenth of them.
	SeedsInCI uint64
	// Regressions are seeds that have found a defect. Both tiers run them. A comment describes each failure.
	Regressions []uint64
	// Every fourth seed has one of the scenarios, if there are any. DrawRandom returns the start and the steps of the others.
	Scenarios  map[string]Scenario
	DrawRandom func(seed uint64) (InitialCluster, []Step)
	// Play runs the steps, and checks the state in which they end.
	Play func(sim *Simulation, seed uint64, start InitialCluster, steps []Step)
}

// ScenarioNames returns the sorted names of the scenarios.
func (k *Kind) ScenarioNames() []string { return slices.Sorted(maps.Keys(k.Scenarios)) }

// ScenarioOfSeed returns the name of the scenario that a seed runs. It is empty for seeds with random steps.
func (k *Kind) ScenarioOfSeed(seed uint64) string {
	if seed%4 != 0 {
		return ""
	}
	return PickName(seed, 0, k.Scenarios, func(s Scenario) (uint64, int) { return s.DrawSeed, 1 })
}

// StepsOfSeed returns the steps of a seed without running it.
func (k *Kind) StepsOfSeed(seed uint64) []Step { return k.Draw(seed).Steps }

func (k *Kind) Draw(seed uint64) Scenario {
	if name := k.ScenarioOfSeed(seed); name != "" {
		return k.Scenarios[name]
	}
	start, steps := k.DrawRandom(seed)
	return Scenario{Start: start, Steps: steps}
}
