// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"maps"
	"slices"
	"testing"
)

// Clusters of a ClusterClass converge in each scenario, whatever the order of events is.
func TestClassScenarios(t *testing.T) {
	r := testRunner(t)
	for _, name := range slices.Sorted(maps.Keys(scenarios)) {
		one := scenarios[name]
		if !one.start.ofClass || one.start.inFleet { // fleets take longer, and make sim has them
			continue
		}
		for _, seed := range []uint64{0, 2} { // TestScenarios has seed 1
			result, err := r.run(seed, one.start, one.steps, false)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if result.Violation != nil {
				t.Errorf("%s, seed %d: %s, after %s: %s", name, seed, result.Violation.Invariant, result.Violation.At, result.Violation.Message)
			}
		}
	}
}
