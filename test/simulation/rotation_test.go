// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"flag"
	"fmt"
	"testing"
	"time"
)

var rotationSeeds = flag.Uint64("rotation-seeds", 0, "number of seeds to whose steps TestRotation adds a rotation of the authorities")

// A rotation takes as long as several other runs, so random steps do not include it, and only one scenario does.
func TestRotation(t *testing.T) {
	r, kind := setUp(t, "main")
	check := func(name string, seed uint64, start initialCluster, steps ...Step) {
		t.Run(name, func(t *testing.T) {
			rotating := scenario{start: start, steps: append([]Step{at(5, "the user rotates the authorities", 0, 0)}, steps...)}
			if result := r.run(kind, seed, rotating, false); result.Violation != nil {
				t.Error(result)
			}
		})
	}
	var crashes []Step
	for i := range 20 {
		crashes = append(crashes, at(4+30*i, "the process dies during a write and restarts", 0, 3+i))
	}
	check("crashes", 1, small, crashes...)
	check("class", 1, ofClass, at(60, "the user upgrades the topology", 0, 0), at(200, "the user pauses the Cluster", time.Minute, 0))
	for seed := range *rotationSeeds {
		drawn := kind.draw(seed + 1)
		check(fmt.Sprint("seed ", seed+1), seed+1, drawn.start, drawn.steps...)
	}
}
