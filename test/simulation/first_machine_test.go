// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"flag"
	"testing"

	"github.com/slipway-project/slipway/test/simulation/core"
)

var firstMachineSeeds = flag.Uint64("first-machine-seeds", 4, "the number of seeds of TestFirstMachine")

// Random steps rarely hit the seconds in which a cluster is initialized.
func TestFirstMachine(t *testing.T) {
	r, kind := setUp(t, "main")
	actions := []string{"the user will delete the first Machine while it starts", "the user will upgrade while the first Machine starts"}
	for seed := range *firstMachineSeeds {
		scenario := core.Scenario{Start: core.Created, Steps: []core.Step{core.At(0, actions[seed%2], 0, int(seed*3%19))}}
		if seed%3 == 2 {
			scenario.Steps = append(scenario.Steps, core.At(int(seed%13), "the process dies during a write and restarts", 0, int(seed)))
		}
		if r.RunScenario(kind, seed, scenario, false).Violation != nil {
			t.Fatal(r.RunScenario(kind, seed, scenario, true))
		}
	}
}
