// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/test/simulation"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// longSeeds is the number of seeds of each kind in the set "all".
const longSeeds = 1000

// job is one run.
type job struct {
	kind *core.Kind
	seed uint64
}

// selectJobs returns each selected run once, ordered by kind. An empty name selects all kinds.
func selectJobs(kindName, seeds string) ([]job, error) {
	kinds := simulation.Kinds
	if kindName != "" {
		kind, err := simulation.KindNamed(kindName)
		if err != nil {
			return nil, err
		}
		kinds = []*core.Kind{kind}
	}
	var jobs []job
	for _, kind := range kinds {
		selected, err := selectSeeds(kind, seeds)
		if err != nil {
			return nil, err
		}
		for _, seed := range selected {
			jobs = append(jobs, job{kind, seed})
		}
	}
	return jobs, nil
}

// namedSets returns the number of first seeds in each set. All sets also have the seeds that have found a defect.
func namedSets(kind *core.Kind) map[string]uint64 {
	return map[string]uint64{"gate": (kind.SeedsInCI + 9) / 10, "ci": kind.SeedsInCI, "all": longSeeds}
}

func selectSeeds(kind *core.Kind, text string) ([]uint64, error) {
	if count, named := namedSets(kind)[text]; named {
		seeds := append(seedRange(1, count), kind.Regressions...)
		slices.Sort(seeds)
		return slices.Compact(seeds), nil
	}
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		from, to = "1", text
	}
	first, errFirst := strconv.ParseUint(from, 10, 32)
	last, errLast := strconv.ParseUint(to, 10, 32)
	if errFirst != nil || errLast != nil || first < 1 || last < first {
		return nil, fmt.Errorf("%q selects no seeds; give a number such as 300, a range such as 501-1000, gate, ci, or all", text)
	}
	return seedRange(first, last), nil
}

func seedRange(first, last uint64) (seeds []uint64) {
	for seed := first; seed <= last; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}
