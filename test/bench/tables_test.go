// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/clients"
)

// resultsOf returns results in which each phase took this number of seconds.
func resultsOf(seconds float64, failures ...string) stageResults {
	r := newStageResults()
	duration := time.Duration(seconds * float64(time.Second))
	for i, phases := range [][]phase{scaleUpPhases, upgradePhases, upgradePhases, repairPhases, repairPhases} {
		stage := stages[i].name
		r.times[stage] = phaseTimes{}
		for _, phase := range phases {
			r.times[stage][phase.name] = duration
		}
		r.availability[stage] = []clients.Result{{Requests: 100, LongestGap: 200 * time.Millisecond}, {Requests: 100, Failures: failures, LongestGap: duration}}
		r.usage[stage] = map[string]processUsage{"slipway": {cpuTime: duration, peakResident: int64(seconds) << 20}, "etcd": {}}
	}
	r.times[stageInPlace][phaseUpgraded] = duration * 2 / 5
	return r
}

func TestUpgradeTables(t *testing.T) {
	b := &benchmark{fromVersion: oldVersion, version: newVersion, runs: 3, initialLoad: "0.10"}
	runs := []stageResults{resultsOf(12), resultsOf(15, "refused"), resultsOf(90)}
	for _, run := range runs[1:] {
		for _, stage := range []string{stageFollower, stageLeader} {
			delete(run.times, stage)
			delete(run.availability, stage)
			delete(run.usage, stage)
		}
	}
	text := b.upgradeTables(runs, []stageResults{resultsOf(10), resultsOf(10), resultsOf(11)})
	for _, want := range []string{
		"Measured with `make bench-upgrade` on ", "Kubernetes v1.36.3 to v1.37.1, 3 control planes and 1 worker, medians of 3 runs each",
		"| two control planes are added | kept open | 300 | 1, **missed** | 90.00 s, **missed** | 0 of 300 | 11.00 s |\n",
		"| the control plane with the etcd leader is killed and replaced | new for each request | 100 | 0 | 0.20 s | - | - |\n",
		"| **the upgrade is complete** | 15.0 | 10.0 |\n",
		"Slipway takes 1.50 times as long as the baseline (aim: at most 0.8, **missed**). " +
			"All runs, in seconds until the upgrade was complete: Slipway 12.0, 15.0, 90.0; baseline 10.0, 10.0, 11.0.\n",
		"| **it is replaced and the cluster is complete** | 12.0 | 12.0 |\n",
		"In place takes 0.40 times as long as replacement (aim: at most 0.65).",
		"| etcd | 0.0 s, 0 MiB | 0.0 s, 0 MiB | 0.0 s, 0 MiB | 0.0 s, 0 MiB | 0.0 s, 0 MiB |\n| slipway | 15.0 s, 90 MiB |",
		"| 12.0 s, 12 MiB | 12.0 s, 12 MiB |\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the tables lack %q:\n%s", want, text)
		}
	}
}
