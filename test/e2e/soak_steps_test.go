// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/testhosts"
)

// soakAction gets the host of the step, or nil.
type soakAction func(*soak, *testhosts.Host)

// soakStep is a row of soakOperations or soakFaults.
type soakStep struct {
	// name ends with @ if the step needs a host, whose role then follows.
	name string
	do   soakAction
	// cause is a pattern for the findings of slipway why, in which HOST is the host or its Machine. Operations have none.
	cause string
	// end is the work of hands, such as switching a server on. Other faults heal, or the commands of slipway why cure them.
	end soakAction
	// The application must serve during this step: on any host, or on the hosts without the database.
	harmless, harmlessElsewhere bool
	changesMachines             bool
}

// soakRoles are the control plane with the database, and the oldest and the newest of the others.
var soakRoles = []string{"first", "db", "last"}

// drawSoak returns three operations and faults of five subjects.
func drawSoak(seed uint64) (names []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	add := func(step soakStep) {
		if strings.HasSuffix(step.name, "@") {
			step.name += soakRoles[random.IntN(len(soakRoles))]
		}
		names = append(names, step.name)
	}
	for _, at := range random.Perm(len(soakOperations))[:3] {
		add(soakOperations[at])
	}
	subjects := slices.Sorted(maps.Keys(soakFaults))
	for _, at := range random.Perm(len(subjects))[:5] {
		faults := soakFaults[subjects[at]]
		add(faults[random.IntN(len(faults))])
	}
	random.Shuffle(len(names), func(a, b int) { names[a], names[b] = names[b], names[a] })
	return names
}

func allSoakSteps() []soakStep {
	return append(slices.Concat(slices.Collect(maps.Values(soakFaults))...), soakOperations...)
}

func findSoakStep(name string) (_ soakStep, role string, _ error) {
	_, role, onHost := strings.Cut(name, "@")
	var known []string
	for _, step := range allSoakSteps() {
		if step.name+role == name && (!onHost || slices.Contains(soakRoles, role)) {
			return step, role, nil
		}
		known = append(known, step.name)
	}
	slices.Sort(known)
	return soakStep{}, "", fmt.Errorf("there is no step %q; use one of %v, and after @ one of %v", name, known, soakRoles)
}

func TestSeedsDrawEveryStep(t *testing.T) {
	drawn := map[string]bool{}
	for seed := range uint64(500) {
		names := drawSoak(seed)
		if again := drawSoak(seed); len(names) != 8 || !slices.Equal(names, again) {
			t.Fatalf("seed %d draws %v, and then %v", seed, names, again)
		}
		for _, name := range names {
			step, _, err := findSoakStep(name)
			if err != nil {
				t.Fatal(err)
			}
			drawn[step.name] = true
		}
	}
	if all := allSoakSteps(); len(drawn) != len(all) {
		t.Errorf("the seeds draw %d different names of %d steps", len(drawn), len(all))
	}
}
