// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"path/filepath"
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
		} else if err := b.switchTo(ctx, side); err != nil {
			return "", err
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

// switchTo replaces the management cluster, unless it is that of a program already.
func (b *benchmark) switchTo(ctx context.Context, program string) error {
	if program == b.program {
		return nil
	}
	if err := b.cleanUp(ctx); err != nil {
		return err
	}
	b.program = program
	return b.start(ctx)
}

// upgradesInTurns alternates between the upgrades in place of the base and of this build.
func (b *benchmark) upgradesInTurns(ctx context.Context) (string, error) {
	own, runs, failed := b.program, map[string][]phaseTimes{}, map[string]int{}
	for _, side := range slices.Repeat([]string{own, b.base}, b.runs) {
		results := newStageResults()
		if err := b.switchTo(ctx, side); err != nil {
			return "", err
		}
		if err := b.measureAlone(ctx, results, stageInPlace); err != nil {
			return "", err
		}
		runs[side] = append(runs[side], results.times[stageInPlace])
		for _, client := range results.availability[stageInPlace] {
			failed[side] += len(client.Failures)
		}
	}
	var text tableWriter
	text.line("%s", b.introduction("bench-upgrade ONLY=in-place BASE="+filepath.Base(filepath.Dir(b.base)), b.upgradeSubject()))
	for _, side := range []string{own, b.base} {
		text.line("- `%s`: %s; failed requests: %d.", side, listTimes(runs[side], phaseUpgraded), failed[side])
	}
	text.line("\nThis build takes %.2f times as long.", median(runs[own], phaseUpgraded).Seconds()/median(runs[b.base], phaseUpgraded).Seconds())
	return text.String(), nil
}
