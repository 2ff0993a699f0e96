// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func hostsRunner(t *testing.T) *Runner {
	t.Helper()
	r, err := testRunner(t).ForHosts()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestHostSeeds(t *testing.T) {
	r := hostsRunner(t)
	// In 877, a command that arrives after a release creates the claim file again.
	for _, seed := range []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 877} {
		if result, err := r.Run(seed, false); err != nil || result.Violation != nil {
			t.Errorf("run make sim HOST_SEED=%d for the log: %v\n%s", seed, err, result)
		}
	}
}

func TestHostScenarios(t *testing.T) {
	r := hostsRunner(t)
	for name, scenario := range hostScenarios {
		if result, err := r.run(1, scenario.start, scenario.steps, true); err != nil || result.Violation != nil {
			t.Errorf("%s: %v\n%s", name, err, result)
		}
	}
}

func TestHostRunsAreDeterministic(t *testing.T) {
	r := hostsRunner(t)
	var logs [2]string
	for i := range logs {
		for _, seed := range []uint64{2, 3} {
			result, err := r.Run(seed, true)
			if err != nil {
				t.Fatal(err)
			}
			logs[i] += result.String()
		}
	}
	if diff := cmp.Diff(logs[0], logs[1]); diff != "" || !strings.Contains(logs[0], "bootstrap: Succeeded") {
		t.Errorf("two runs of one seed differ, or have no bootstrap:\n%s", diff)
	}
}

// Each change of a field that the controllers for hosts read must trigger them.
func TestHostReadersAreWoken(t *testing.T) {
	r, tried := hostsRunner(t), map[string]bool{}
	once := func(what string) bool {
		first := !tried[what]
		tried[what] = true
		return first
	}
	deleted := at(30, "the user deletes a Machine", 0, 0)
	for _, state := range []struct {
		name  string
		steps []Step
	}{
		{"settled", nil},
		{"clones", []Step{at(0, cloneStep, time.Hour, 5), at(0, cloneStep, time.Hour, 10), at(0, cloneStep, time.Hour, 15)}},
		{"without bundles", []Step{at(0, "the bundles are missing", time.Hour, 0)}},
		{"hosts are off", []Step{at(29, "a host is off", time.Hour, 1), at(29, "a host is off", time.Hour, 6), deleted}},
		{"handover", []Step{at(29, "the bundles are missing", time.Hour, 0), at(30, "the user replaces a control plane by a newer one", 0, 0)}},
	} {
		sim := r.newSimulation(1)
		newDatacenter(sim, onHosts(1, 1, 1))
		sim.scheduleSteps(state.steps)
		sim.runUntil(sim.now.Add(40 * time.Second))
		checker, err := sim.newWakeupChecker(once)
		if err != nil || sim.violation != nil {
			t.Fatal(state.name, err, sim.violation)
		}
		for _, missed := range checker.checkAll() {
			t.Errorf("%s: %s", state.name, missed)
		}
	}
}
