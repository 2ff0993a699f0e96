// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The metrics of an object follow its changes and end with it.
func TestGaugesFollowTheObject(t *testing.T) {
	machine := testMachine()
	machine.Spec.Version = "v1.36.0"
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Converge("Done"), clusterv1.MachineStatus{})
	}, machine)
	check := func(step string, want ...string) {
		t.Helper()
		env.reconcile()
		if diff := cmp.Diff(want, gaugeLabels(t, "slipway_tested")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step, diff)
		}
	}
	check("first", "subject v1.36.0")
	machine = &clusterv1.Machine{}
	if err := env.server.Get(t.Context(), subjectKey, machine); err != nil {
		t.Fatal(err)
	}
	machine.Spec.Version = "v1.37.0"
	if err := env.server.Update(t.Context(), machine); err != nil {
		t.Fatal(err)
	}
	check("changed", "subject v1.37.0")
	if err := env.server.Delete(t.Context(), machine); err != nil {
		t.Fatal(err)
	}
	check("deleted")
}

func gaugeLabels(t *testing.T, name string) []string {
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var series []string
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		for _, metric := range family.GetMetric() {
			// The registry is shared, and machines of other tests have no version.
			if version := metric.GetLabel()[1].GetValue(); version != "" {
				series = append(series, metric.GetLabel()[0].GetValue()+" "+version)
			}
		}
	}
	return series
}
