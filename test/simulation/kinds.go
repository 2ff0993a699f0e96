// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"maps"
	"slices"
)

// Kind is a kind of runs. Each kind has its own sequence of seeds.
type Kind struct {
	Name string
	// SeedsInCI is the number of seeds, from 1, that CI runs.
	SeedsInCI uint64
	// Regressions are seeds that have found a defect. CI runs them as well.
	Regressions []uint64
	// Every fourth seed has one of the scenarios, if there are any. drawRandom returns the start and the steps of the others.
	scenarios  map[string]scenario
	drawRandom func(seed uint64) (initialCluster, []Step)
	// play runs the steps, and checks the state in which they end.
	play func(sim *simulation, seed uint64, start initialCluster, steps []Step)
}

// Kinds are all kinds of runs. The first is the default.
var Kinds = []*Kind{
	{"main", 300, mainRegressions, scenarios, drawMainSteps, (*simulation).run},
	{"hosts", 300, hostRegressions, hostScenarios, drawHostSteps, (*simulation).runWithHosts},
	{"extensions", 20, nil, nil, drawExtensionSteps, (*simulation).runWithExtension},
	{"moves", 20, moveRegressions, moveScenarios, drawMoveSteps, (*simulation).runWithMoves},
	{"restores", 20, restoreRegressions, restoreScenarios, drawRestoreSteps, (*simulation).runWithRestores},
	{"updates", 20, updateRegressions, updateScenarios, drawUpdateSteps, (*simulation).runWithUpdates},
	{"mixed", 20, mixedRegressions, mixedScenarios, drawMixedSteps, (*simulation).runMixed},
	{"volumes", 12, nil, volumeScenarios, drawVolumeSteps, (*simulation).runWithVolumes},
}

// KindNamed returns one of Kinds.
func KindNamed(name string) (*Kind, error) {
	var names []string
	for _, kind := range Kinds {
		if kind.Name == name {
			return kind, nil
		}
		names = append(names, kind.Name)
	}
	return nil, fmt.Errorf("there is no kind of runs %q; choose one of %v", name, names)
}

// ScenarioNames returns the sorted names of the scenarios.
func (k *Kind) ScenarioNames() []string { return slices.Sorted(maps.Keys(k.scenarios)) }

// ScenarioOfSeed returns the name of the scenario that a seed runs. It is empty for seeds with random steps.
func (k *Kind) ScenarioOfSeed(seed uint64) string {
	if seed%4 != 0 {
		return ""
	}
	return pickName(seed, 0, k.scenarios, func(s scenario) (uint64, int) { return s.drawSeed, 1 })
}

// StepsOfSeed returns the steps of a seed without running it.
func (k *Kind) StepsOfSeed(seed uint64) []Step { return k.draw(seed).steps }

func (k *Kind) draw(seed uint64) scenario {
	if name := k.ScenarioOfSeed(seed); name != "" {
		return k.scenarios[name]
	}
	start, steps := k.drawRandom(seed)
	return scenario{start: start, steps: steps}
}
