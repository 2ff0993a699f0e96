// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"
)

func TestComparisonTable(t *testing.T) {
	runs := func(seconds ...float64) (all []fleetRun) {
		for _, took := range seconds {
			creation := measurement{
				Seconds: took, CPU: map[string]float64{"kube-apiserver": took, "slipway": took / 2},
				Writes: map[string]float64{"POST machines": 800}, Reads: map[string]float64{"GET secrets": 28 * took},
				Resident: map[string]int64{"slipway": 1 << 30},
			}
			all = append(all, fleetRun{scaleResults{Clusters: 11, Machines: 44, Creation: creation, Settled: creation}, 4 * time.Second})
		}
		return all
	}
	b := &benchmark{base: ".cache/bases/9059567f/slipway", clusters: 11, runs: 3}
	table := b.comparisonTable(runs(10, 99, 5), runs(20, 40), runs(100))
	for _, line := range []string{
		"`make bench-scale BASE=9059567f N=11 RUNS=3 UPSTREAM=1`",
		"| clusters per minute until all are Available | 60.0 | 22.5 | 2.67 | 6.0 |",
		"| CPU seconds per cluster | 1.50 | 4.50 | 0.33 | 15.00 |",
		"| write requests per machine | 20.0 | 20.0 | 1.00 |",
		"| read requests per machine | 7.0 | 21.0 | 0.33 | 70.0 |",
		"| highest resident memory of all processes, MiB | 1024 | 1024 | 1.00 |",
		"10.0 times as many clusters a minute as Cluster API (aim: at least 8), which takes 10.0 times the CPU time",
	} {
		if !strings.Contains(table, line) {
			t.Errorf("%q is missing in:\n%s", line, table)
		}
	}
}
