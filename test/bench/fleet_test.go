// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestIsReplaced(t *testing.T) {
	old := map[string]bool{"a": true, "b": false}
	for name, test := range map[string]struct {
		current map[string]bool
		want    bool
	}{
		"unchanged":                   {old, false},
		"an old Machine remains":      {map[string]bool{"b": true, "c": true}, false},
		"a new Machine does not run":  {map[string]bool{"c": true, "d": false}, false},
		"a new Machine is missing":    {map[string]bool{"c": true}, false},
		"all are replaced by running": {map[string]bool{"c": true, "d": true}, true},
	} {
		if got := isReplaced(test.current, old); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestCreationWaitsForWorkersAndHealthChecks(t *testing.T) {
	clusters := make([]clusterv1.Cluster, 1)
	clusters[0].Status.Conditions = []metav1.Condition{{Type: clusterv1.AvailableCondition, Status: metav1.ConditionTrue}}
	early := allAvailable(clusters, 1)
	clusters[0].Status.Workers = &clusterv1.WorkersStatus{DesiredReplicas: new(int32(3))}
	if early || allAvailable(clusters, 2) || !allAvailable(clusters, 1) {
		t.Error("a fleet must count as Available exactly when it has all clusters and workers")
	}
	for counts, want := range map[[2]int32]bool{{0, 0}: false, {3, 3}: false, {4, 5}: false, {4, 4}: true} {
		checks := []clusterv1.MachineHealthCheck{{Status: clusterv1.MachineHealthCheckStatus{CurrentHealthy: &counts[0], ExpectedMachines: &counts[1]}}}
		if allHealthy(checks, 4) != want {
			t.Errorf("%d of %d Machines are healthy: got %t", counts[0], counts[1], !want)
		}
	}
}
