// SPDX-License-Identifier: Apache-2.0

package capacity

import (
	"testing"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlanForHosts(t *testing.T) {
	type snapshot struct {
		Now      time.Time
		Settings hostsv1.HostMachineSettings
		Hosts    []hostsv1.Host
		Current  Status
	}
	plantest.GoldenIn(t, "testdata/hosts", plantest.Controller[snapshot, Status]{
		Plan: func(s snapshot) plan.Plan[Status] {
			smallest, err := smallestHost(hosts.Need{HostMachineSettings: s.Settings}, s.Hosts)
			return Plan(Snapshot{Now: s.Now, Current: s.Current, Machine: plan.Observed(smallest, err, s.Now), UnknownReason: hostsv1.NoHostFitsReason})
		},
		Now: func(s snapshot) time.Time { return s.Now },
	})
}
