// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
)

var rotationSeeds = flag.Uint64("rotation-seeds", 0, "number of seeds to whose steps TestRotation adds a rotation of the authorities")

// A rotation takes as long as several other runs, so random steps do not include it, and only one scenario does.
func TestRotation(t *testing.T) {
	r, kind := setUp(t, "main")
	check := func(name string, seed uint64, start core.InitialCluster, steps ...core.Step) {
		t.Run(name, func(t *testing.T) {
			rotating := core.Scenario{Start: start, Steps: append([]core.Step{core.At(5, "the user rotates the authorities", 0, 0)}, steps...)}
			if result := r.RunScenario(kind, seed, rotating, false); result.Violation != nil {
				t.Error(result)
			}
		})
	}
	var crashes []core.Step
	for i := range 20 {
		crashes = append(crashes, core.At(4+30*i, "the process dies during a write and restarts", 0, 3+i))
	}
	check("crashes", 1, core.Small, crashes...)
	check("class", 1, core.OfClass, core.At(60, "the user upgrades the topology", 0, 0), core.At(200, "the user pauses the Cluster", time.Minute, 0))
	for seed := range *rotationSeeds {
		drawn := kind.Draw(seed + 1)
		check(fmt.Sprint("seed ", seed+1), seed+1, drawn.Start, drawn.Steps...)
	}
}
