// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-project/slipway/test/clients"
)

var stages = []struct {
	name, label string
	hasBaseline bool
}{
	{stageScaleUp, "two control planes are added", true},
	{stageUpgrade, "an upgrade replaces all machines", true},
	{stageInPlace, "an upgrade updates all machines in place", false},
	{stageFollower, "a control plane with an etcd follower is killed and replaced", false},
	{stageLeader, "the control plane with the etcd leader is killed and replaced", false},
}

func (b *benchmark) upgradeTables(slipway, baseline []stageResults) string {
	var text tableWriter
	text.line("%s", b.introduction("bench-upgrade", b.upgradeSubject()))
	text.availabilityTable(slipway, baseline)
	text.compare(fmt.Sprintf("Seconds since scaling from 1 to %d control planes, until", controlPlanes), scaleUpPhases, "all nodes were Ready", 0.9,
		timesOf(slipway, stageScaleUp), timesOf(baseline, stageScaleUp))
	text.compare("Seconds since the start of the upgrade, until", upgradePhases, "the upgrade was complete", 0.8,
		timesOf(slipway, stageUpgrade), timesOf(baseline, stageUpgrade))
	text.inPlaceTable(timesOf(slipway, stageInPlace), timesOf(slipway, stageUpgrade))
	text.repairTable(slipway)
	text.usageTable(slipway)
	return text.String()
}

func (b *benchmark) upgradeSubject() string {
	return fmt.Sprintf("%s to %s, %d control planes and %d worker", b.fromVersion, b.version, controlPlanes, upgradeWorkers)
}

// runsWith returns the runs that measured a stage.
func runsWith(runs []stageResults, stage string) []stageResults {
	return slices.DeleteFunc(slices.Clone(runs), func(run stageResults) bool { return run.times[stage] == nil })
}

// timesOf returns the times of one stage in all runs.
func timesOf(runs []stageResults, stage string) []phaseTimes {
	var times []phaseTimes
	for _, run := range runs {
		times = append(times, run.times[stage])
	}
	return times
}

// availabilityTable shows the sums of all runs and the longest gap of any, not medians.
func (w *tableWriter) availabilityTable(slipway, baseline []stageResults) {
	w.line("| While | Connection | Requests | Failed (aim: none) | Longest gap (aim: under 1 s) | baseline: failed | baseline: longest gap |")
	w.line("|---|---|---:|---:|---:|---:|---:|")
	for _, stage := range stages {
		for i, kind := range connectionKinds {
			got, baselineCells := sumResults(slipway, stage.name, i), "- | -"
			if stage.hasBaseline {
				other := sumResults(baseline, stage.name, i)
				baselineCells = fmt.Sprintf("%d of %d | %.2f s", len(other.Failures), other.Requests, other.LongestGap.Seconds())
			}
			failed := markMissed(fmt.Sprint(len(got.Failures)), len(got.Failures) == 0)
			gap := markMissed(fmt.Sprintf("%.2f s", got.LongestGap.Seconds()), got.LongestGap < time.Second)
			w.line("| %s | %s | %d | %s | %s | %s |", stage.label, kind.label, got.Requests, failed, gap, baselineCells)
		}
	}
	w.line("")
}

func sumResults(runs []stageResults, stage string, connectionKind int) clients.Result {
	var sum clients.Result
	for _, run := range runsWith(runs, stage) {
		sum = sum.Add(run.availability[stage][connectionKind])
	}
	return sum
}

func (w *tableWriter) inPlaceTable(inPlace, replaced []phaseTimes) {
	labels := map[string]string{phaseFirstReplaced: "the first control plane has the new version", phaseWorkersReplaced: "the worker"}
	w.line("| Seconds since the start of the upgrade, until | in place | by replacement |")
	w.line("|---|---:|---:|")
	for _, phase := range upgradePhases {
		w.line("| %s | %s | %s |", cmp.Or(labels[phase.name], phase.label), formatSeconds(median(inPlace, phase.name)), formatSeconds(median(replaced, phase.name)))
	}
	ratio := median(inPlace, phaseUpgraded).Seconds() / median(replaced, phaseUpgraded).Seconds()
	w.line("\nIn place takes %.2f times as long as replacement (aim: %s). All runs in place, in seconds: %s.\n",
		ratio, markMissed("at most 0.65", ratio <= 0.65), listTimes(inPlace, phaseUpgraded))
}

func (w *tableWriter) repairTable(slipway []stageResults) {
	w.line("| Seconds since the container of a control plane was removed (one run), until | etcd follower | etcd leader |")
	w.line("|---|---:|---:|")
	for _, phase := range repairPhases {
		w.line("| %s | %s | %s |", phase.label, formatSeconds(median(timesOf(slipway, stageFollower), phase.name)), formatSeconds(median(timesOf(slipway, stageLeader), phase.name)))
	}
	w.line("")
}

// usageTable shows the median CPU time and the highest memory of all runs.
func (w *tableWriter) usageTable(slipway []stageResults) {
	w.line("| CPU time and highest resident memory | %s | %s | %s | %s | %s |", stageScaleUp, stageUpgrade, stageInPlace, stageFollower, stageLeader)
	w.line("|---|---:|---:|---:|---:|---:|")
	for _, name := range slices.Sorted(maps.Keys(slipway[0].usage[stageScaleUp])) {
		row := "| " + name
		for _, stage := range stages {
			var cpuTimes []phaseTimes
			var peak int64
			for _, run := range runsWith(slipway, stage.name) {
				usage := run.usage[stage.name][name]
				// median ignores 0, which is a valid CPU time.
				cpuTimes, peak = append(cpuTimes, phaseTimes{name: max(usage.cpuTime, time.Nanosecond)}), max(peak, usage.peakResident)
			}
			row += fmt.Sprintf(" | %.1f s, %d MiB", median(cpuTimes, name).Seconds(), peak>>20)
		}
		w.line("%s |", row)
	}
}
