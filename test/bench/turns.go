// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
)

// creation measures one side once.
type creation func() (phaseTimes, error)

// creationsInTurns alternates between a script, the base if there is one, and this build, and returns their tables. Each program has a
// management cluster of its own.
func (b *benchmark) creationsInTurns(ctx context.Context, phases []phase, script, slipway creation) (string, error) {
	const baseline = "baseline"
	own, runs := b.program, map[string][]phaseTimes{}
	sides := slices.DeleteFunc([]string{baseline, b.base, own}, func(side string) bool { return side == "" })
	for _, side := range slices.Repeat(sides, b.runs) {
		measure := slipway
		if side == baseline {
			measure = script
		} else if side != b.program {
			if err := b.cleanUp(ctx); err != nil {
				return "", err
			}
			b.program = side
			if err := b.start(ctx); err != nil {
				return "", err
			}
		}
		times, err := measure()
		if err != nil {
			return "", err
		}
		logf("%s: %s", side, times)
		runs[side] = append(runs[side], times)
	}
	var text tableWriter
	for _, side := range slices.Backward(sides[1:]) {
		text.compare(fmt.Sprintf("`%s`: seconds until", side), phases, "the add-ons ran", 1, runs[side], runs[baseline])
		text.line("Until all nodes are Ready, it takes %.2f times as long: Slipway %s; baseline %s.\n",
			median(runs[side], phaseReady).Seconds()/median(runs[baseline], phaseReady).Seconds(),
			listTimes(runs[side], phaseReady), listTimes(runs[baseline], phaseReady))
	}
	return text.String(), nil
}
