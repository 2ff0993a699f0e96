// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"sync"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
)

var runnerOnce = sync.OnceValues(core.NewRunner)

// newTestRunner also lets the test run beside the others.
func newTestRunner(t *testing.T) *core.Runner {
	t.Helper()
	t.Parallel()
	r, err := runnerOnce()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestHostScenarios(t *testing.T) {
	r := newTestRunner(t)
	for name, scenario := range scenarios {
		if result := r.RunScenario(Kind, 1, scenario, true); result.Violation != nil {
			t.Errorf("%s:\n%s", name, result)
		}
	}
}

// Each change of a field that the controllers for hosts read must trigger them.
func TestHostReadersAreWoken(t *testing.T) {
	r := newTestRunner(t)
	once := core.OnceEach()
	deleted := core.At(30, "the user deletes a Machine", 0, 0)
	for _, state := range []struct {
		name  string
		steps []core.Step
	}{
		{"settled", nil},
		{"clones", []core.Step{core.At(0, cloneStep, time.Hour, 5), core.At(0, cloneStep, time.Hour, 10), core.At(0, cloneStep, time.Hour, 15)}},
		{"without bundles", []core.Step{core.At(0, "the bundles are missing", time.Hour, 0)}},
		{"hosts are off", []core.Step{core.At(29, "a host is off", time.Hour, 1), core.At(29, "a host is off", time.Hour, 6), deleted}},
		{"repair", []core.Step{core.At(29, "the bundles are missing", time.Hour, 0), core.At(35, "a Machine fails with its host", time.Hour, 1)}},
		{"handover", []core.Step{core.At(29, "the bundles are missing", time.Hour, 0), core.At(30, "the user replaces a control plane by a newer one", 0, 0)}},
	} {
		sim := r.NewSimulation(1)
		newDatacenter(sim, onHosts(1, 1, 1))
		sim.ScheduleSteps(state.steps)
		sim.RunUntil(sim.Now.Add(40 * time.Second))
		checker, err := sim.NewWakeupChecker(once)
		if err != nil || sim.Violation != nil {
			t.Fatal(state.name, err, sim.Violation)
		}
		for _, missed := range checker.CheckAll() {
			t.Errorf("%s: %s", state.name, missed)
		}
	}
}
