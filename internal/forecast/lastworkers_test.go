// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

const (
	lostForAWhile = "loses all its workers before a new one runs"
	lostWorkers   = "loses all its workers, and their Pods then have no Node"
)

func expectFirstLoss(t *testing.T, title string, losses []string, want string) {
	t.Helper()
	if want == "" && len(losses) > 0 || want != "" && (len(losses) == 0 || !strings.Contains(losses[0], want)) {
		t.Errorf("%s: got the losses %q, want %q", title, losses, want)
	}
}

func TestLossOfAllWorkersOfAClass(t *testing.T) {
	s := topologySimulator(t)
	for groups, want := range map[string]string{
		"[{class: worker, name: c}]": lostForAWhile,
		"[]":                         lostWorkers,
		"[{class: worker, name: a, replicas: 0}, {class: worker, name: b, replicas: 0}]": lostWorkers,
		"[{class: worker, name: b}, {class: worker, name: c}]":                           "the group a is deleted",
	} {
		options := forecastOptions(t, s, workloadConnections{s})
		options.Controllers = s.options.Controllers
		options.DryRuns = []DryRunResult{s.dryRunOf(clusterGroupKind, set(fromYAML(t, groups), "spec", "topology", "workers", "machineDeployments"))}
		forecast, err := RunForecast(t.Context(), options)
		ofClasses, errOfClasses := ForecastClasses(t.Context(), options, nil)
		if err != nil || errOfClasses != nil {
			t.Fatal(err, errOfClasses)
		}
		expectFirstLoss(t, groups, forecast.Losses, want)
		expectFirstLoss(t, groups+" with a changed class", ofClasses.Whole().Losses, want)
	}
}

func TestLossOfAllWorkersWithoutAClass(t *testing.T) {
	s, kind := demoSimulator(t), schema.GroupKind{Group: clusterGroup, Kind: "MachineDeployment"}
	emptied := s.dryRunOf(kind, set(int64(0), "spec", "replicas"))
	other := DryRunResult{After: s.dryRunOf(kind, func(group map[string]any) {
		delete(group, "status")
		group["metadata"] = map[string]any{"namespace": "default", "name": "other"}
		set(map[string]any{"pool": "other"}, "spec", "selector", "matchLabels")(group)
		set(map[string]any{"pool": "other"}, "spec", "template", "metadata", "labels")(group)
	}).After}
	open := s.dryRunOf(clusterGroupKind, set("true", "metadata", "annotations", "slipway.dev/run-pods-without-workers"))
	for i, test := range []struct {
		dryRuns []DryRunResult
		want    string
	}{
		{[]DryRunResult{emptied}, lostWorkers},
		{[]DryRunResult{emptied, other}, lostForAWhile},
		{[]DryRunResult{emptied, open}, "demo-workers shrinks from 1 to 0 workers"},
		{[]DryRunResult{s.dryRunOf(kind, set("2020-01-01T00:00:00Z", "spec", "rollout", "after")), other}, ""},
	} {
		options := forecastOptions(t, s, workloadConnections{s})
		options.DryRuns = test.dryRuns
		forecast, err := RunForecast(t.Context(), options)
		if err != nil {
			t.Fatal(err)
		}
		expectFirstLoss(t, fmt.Sprint("case ", i), forecast.Losses, test.want)
	}
}
