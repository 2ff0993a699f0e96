// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/maintenancepolicy"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

const (
	policyName = "nights"
	// firstOpening is the time from the start of a run to its short window.
	firstOpening = 30 * time.Minute
)

var policyKind = maintenancev1.GroupVersion.WithKind(maintenancev1.MaintenancePolicyKind)

// run is the additional state of a run with windows.
type run struct {
	sim *core.Simulation
	// allowed are the windows and overrides.
	allowed []period
}

func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	n := nights[(seed+seed/uint64(len(changes)))%uint64(len(nights))]
	r := &run{sim: sim, allowed: []period{n.short, n.long}}
	sim.StartAt(n.short.from.Add(-firstOpening))
	sim.Logf("tonight %s", n.name)
	sim.Attach(r)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, r.checkStart)
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		return append(list, core.Adapt(next, maintenancepolicy.Controller(nil)))
	})
	if !start.OfClass && !start.WithPool {
		updates.Attach(sim)
	}
	r.applyPolicy(n.spec)
	sim.StartProcess()
	end := sim.ScheduleSteps(steps)
	r.checkBefore(n.short)
	r.checkBefore(n.long)
	if seed%5 == 0 { // it is slow
		sim.CheckWakeups(seed, end)
	}
	sim.RunUntil(n.long.from)
	sim.CheckConvergence(core.ConvergenceTimeout)
}

func (r *run) applyPolicy(text string) {
	var spec map[string]any
	err := yaml.Unmarshal([]byte(text), &spec)
	if err == nil {
		policy := &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"namespace": core.Namespace, "name": policyName}, "spec": spec}}
		policy.SetGroupVersionKind(policyKind)
		_, err = r.sim.Store.ApplyObject(policy, "user", true, "")
	}
	if err != nil {
		r.sim.ReportViolation(core.InvariantSimulator, "apply the policy: %v", err)
	}
}
