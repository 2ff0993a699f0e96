// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// repairTest has the control plane m1 and the workers m2 to m4, and no free Host.
type repairTest struct {
	*site
	t *testing.T
}

// fail asks the provider at the moment of the trouble, before any check of the Host.
func (r repairTest) fail(machine string, duration time.Duration, troubles ...trouble) {
	for _, one := range r.center.servers {
		for _, t := range troubles {
			if one.owner == r.name+"/"+machine {
				one.suffer(t, core.Step{Duration: duration})
			}
		}
	}
	r.setFailed(machine, true)
}

// requestReplacement skips the restart and the reboot.
func (r repairTest) requestReplacement(machine string) {
	r.SetField(core.MachineKind, machine, "true", "metadata", "annotations", clusterv1.RemediateMachineAnnotation)
	r.setFailed(machine, true)
}

func (r repairTest) expectAfter(duration time.Duration, want string) {
	r.t.Helper()
	r.RunUntil(r.Now.Add(duration))
	if got := strings.Join(machines.Names(apistore.TypedObjects[clusterv1.Machine](r.Store, core.MachineKind)), " "); got != want || r.Violation != nil {
		r.t.Fatalf("the Machines are %s, want %s; %v%s", got, want, r.Violation, r.ConditionMessages())
	}
}

func TestHostRepairs(t *testing.T) {
	const all = "m1 m2 m3 m4"
	runner := newTestRunner(t)
	for name, play := range map[string]func(repairTest){
		"one spare costs one Machine": func(r repairTest) {
			r.fail("m2", time.Hour, switchedOff)
			r.fail("m3", time.Hour, switchedOff)
			r.expectAfter(3*time.Minute, all)
			r.workers--
			r.replaceMachine("m4")
			r.expectAfter(5*time.Minute, "m1 m3 m5")
		},
		"a host that answers is used again": func(r repairTest) {
			r.requestReplacement("m2")
			r.expectAfter(time.Minute, "m1 m3 m4 m5")
		},
		"a node gets time after its host has returned": func(r repairTest) {
			r.fail("m1", 2*time.Minute, switchedOff)
			r.fail("m2", 2*time.Minute, switchedOff)
			r.expectAfter(10*time.Minute, all)
			r.setFailed("m1", false)
			r.expectAfter(7*time.Minute, "m1 m3 m4 m5")
			if status, _ := core.Condition(r.Find(core.MachineKind, "m1"), repair.Condition); status != "" {
				r.t.Errorf("the answer for a healthy Machine stays %s", status)
			}
		},
		"the host would be unfit": func(r repairTest) {
			r.fail("m2", time.Hour, wrongClock)
			r.setFailed("m2", false)
			r.expectAfter(2*time.Minute, all)
			r.requestReplacement("m2")
			r.expectAfter(2*time.Minute, all)
		},
		"no bundle": func(r repairTest) {
			r.lacksBundles++
			r.requestReplacement("m2")
			r.expectAfter(2*time.Minute, all)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := repairTest{newDatacenter(runner.NewSimulation(1), onHosts(1, 3, 1)).sites[0], t}
			r.expectAfter(12*time.Minute, all)
			play(r)
		})
	}
}
