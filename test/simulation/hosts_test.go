// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"testing"
	"time"
)

func TestHostScenarios(t *testing.T) {
	r, kind := setUp(t, "hosts")
	for name, scenario := range hostScenarios {
		if result := r.run(kind, 1, scenario, true); result.Violation != nil {
			t.Errorf("%s:\n%s", name, result)
		}
	}
}

// Each change of a field that the controllers for hosts read must trigger them.
func TestHostReadersAreWoken(t *testing.T) {
	r, _ := setUp(t, "hosts")
	once := onceEach()
	deleted := at(30, "the user deletes a Machine", 0, 0)
	for _, state := range []struct {
		name  string
		steps []Step
	}{
		{"settled", nil},
		{"clones", []Step{at(0, cloneStep, time.Hour, 5), at(0, cloneStep, time.Hour, 10), at(0, cloneStep, time.Hour, 15)}},
		{"without bundles", []Step{at(0, "the bundles are missing", time.Hour, 0)}},
		{"hosts are off", []Step{at(29, "a host is off", time.Hour, 1), at(29, "a host is off", time.Hour, 6), deleted}},
		{"repair", []Step{at(29, "the bundles are missing", time.Hour, 0), at(35, "a Machine fails with its host", time.Hour, 1)}},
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
