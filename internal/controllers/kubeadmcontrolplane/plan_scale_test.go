// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestRolloutKeepsTheSpreadOfProviders(t *testing.T) {
	for _, c := range []struct {
		// machines are named after their failure domains, the oldest first.
		machines string
		listed   []clusterv1.FailureDomain
		want     string
	}{
		{machines: "a-old b-old c-old a-new", want: "b-old"},
		{machines: "a-old c-old a-new b-new", want: "c-old"},
		{machines: "b-old a-old a-old2 a-new", want: "a-old"},
		{machines: "b-old a-old c-old a-new", listed: []clusterv1.FailureDomain{{Name: "a"}, {Name: "b"}, {Name: "c"}}, want: "a-old"},
	} {
		s := &state{Snapshot: Snapshot{Cluster: &clusterv1.Cluster{Status: clusterv1.ClusterStatus{FailureDomains: c.listed}}}}
		for i, name := range strings.Fields(c.machines) {
			machine := &machineState{Machine: &clusterv1.Machine{Status: clusterv1.MachineStatus{FailureDomain: name[:1]}}, healthy: true}
			machine.Name, machine.CreationTimestamp.Time = name, time.Unix(int64(i), 0)
			if s.active = append(s.active, machine); strings.Contains(name, "old") {
				machine.outdated, s.outdated = []string{"version"}, append(s.outdated, machine)
			}
		}
		if got := machineToDelete(s, s.outdated).Name; got != c.want {
			t.Errorf("of %s, with the failure domains %v, %s is deleted; want %s", c.machines, c.listed, got, c.want)
		}
	}
}
