// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// A warning causes an event when it begins and when it changes, whatever the outcome is.
func TestWarningsAreReportedOnce(t *testing.T) {
	var warning plan.Warning
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		planned := plan.New(plan.Converge("Done"), clusterv1.MachineStatus{})
		planned.Warning = warning
		return planned
	}, testMachine())
	for i, step := range []struct {
		warning plan.Warning
		events  int
	}{
		{plan.Warning{}, 0},
		{plan.Warning{Reason: "DiskFull", Message: "in 7 days"}, 1},
		{plan.Warning{Reason: "DiskFull", Message: "in a day"}, 1},
		{plan.Warning{}, 0},
		{plan.Warning{Reason: "DiskFull", Message: "in a day"}, 1},
		{plan.Warning{Reason: "DiskFull", Message: "in an hour, by logs", Key: "hour"}, 1},
		{plan.Warning{Reason: "DiskFull", Message: "in an hour, by images", Key: "hour"}, 0},
		{plan.Warning{Reason: "DiskFull", Message: "now, by images", Key: "now"}, 1},
	} {
		warning = step.warning
		for range 3 {
			env.reconcile()
		}
		if count := env.countEvents("Warning DiskFull " + warning.Message); count != step.events {
			t.Errorf("step %d caused %d events, want %d", i, count, step.events)
		}
	}
}

func TestNeedsEvent(t *testing.T) {
	machine := testMachine()
	created := func(kind string, owned bool) plan.Create {
		target := testMachine()
		target.Name, target.UID = "made", ""
		if owned {
			target.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(machine, schema.GroupVersionKind{Kind: "Machine"})}
		}
		return plan.Create{Object: plan.Intent(schema.GroupVersionKind{Version: "v1", Kind: kind}, target)}
	}
	for name, test := range map[string]struct {
		action plan.Action
		want   bool
	}{
		"create for the object itself": {created("Pod", true), true},
		"create for another owner":     {created("Pod", false), false},
		"a Secret":                     {created("Secret", true), false},
		"operation":                    {plan.Operate{System: "docker", Operation: operation{}}, true},
		"operation without an event":   {plan.Operate{System: "docker", Operation: operation{}, NoEvent: true}, false},
		"eviction":                     {plan.Evict{}, true},
		"patch of the own finalizer":   {plan.Patch{Ref: plan.Ref{UID: machine.UID}}, false},
	} {
		if got := needsEvent(machine, test.action); got != test.want {
			t.Errorf("%s: needs an event: %t, want %t", name, got, test.want)
		}
	}
}
