// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
)

func TestGrowthTable(t *testing.T) {
	step := func(from, to int, cpu float64) growthStep {
		creation := measurement{
			Seconds: 30, CPU: map[string]float64{"slipway": cpu}, Writes: map[string]float64{"POST machines": 800},
			Resident: map[string]int64{"slipway": 1 << 30, "etcd": 1 << 29},
		}
		return growthStep{from, to, creation, measurement{Seconds: 60, CPU: map[string]float64{"etcd": 15}}, []float64{1, 2, 9}}
	}
	table := (&benchmark{clusters: 101}).growthTable([]growthStep{step(1, 11, 20), step(11, 101, 280)})
	for _, line := range []string{
		"| 2 to 11 | 20.0 | 2.00 | 20.0 | 1536 (slipway 1024) | 0, 0.25 | 2.00 s |",
		"In the fleet of 101, a cluster costs 1.50 times as much CPU time as in that of 11 (aim: at most 1.2, **missed**).",
	} {
		if !strings.Contains(table, line) {
			t.Errorf("%q is missing in:\n%s", line, table)
		}
	}
}
