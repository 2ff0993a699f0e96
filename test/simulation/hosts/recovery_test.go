// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"testing"
	"time"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// The Machines of these tests are three control planes, of which m1 fails. One Host is free.
const kept, replaced = "m1 m2 m3", "m2 m3 m4"

// recoveryTest has the host of m1.
type recoveryTest struct {
	repairTest
	host *server
}

func (r recoveryTest) expectSteps(after time.Duration, machines string, restarts, boots int) {
	r.t.Helper()
	if r.expectAfter(after, machines); r.host.restarts != restarts || r.host.boots != boots {
		r.t.Fatalf("%d restarts and %d boots, want %d and %d", r.host.restarts, r.host.boots, restarts, boots)
	}
}

func (r recoveryTest) failAfterReboot(age time.Duration) {
	text := records.Encode(repair.Attempt{Step: repair.Rebooting, Since: r.Now.Add(-age), Sent: true})
	r.SetField(core.MachineKind, "m1", text, "metadata", "annotations", repair.AttemptAnnotation)
	r.setFailed("m1", true)
}

var recoveries = map[string]func(recoveryTest){
	"all steps, with a new process": func(r recoveryTest) {
		r.setFailed("m1", true)
		r.expectSteps(time.Minute, kept, 1, 0)
		r.Processes[0].Kill("")
		r.StartProcess()
		r.expectSteps(90*time.Second, kept, 1, 1)
		r.expectSteps(9*time.Minute, kept, 1, 1)
		r.expectSteps(2*time.Minute, replaced, 1, 1)
	},
	"a relapse continues with the reboot": func(r recoveryTest) {
		r.setFailed("m1", true)
		r.expectSteps(time.Minute, kept, 1, 0)
		r.setFailed("m1", false)
		r.expectSteps(3*time.Minute, kept, 1, 0)
		r.setFailed("m1", true)
		r.expectSteps(time.Minute, kept, 1, 1)
	},
	"a relapse after the reboot": func(r recoveryTest) { r.failAfterReboot(23 * time.Hour); r.expectSteps(time.Minute, replaced, 0, 0) },
	"a failure on the next day":  func(r recoveryTest) { r.failAfterReboot(25 * time.Hour); r.expectSteps(time.Minute, kept, 1, 0) },
	"the host refuses commands": func(r recoveryTest) {
		r.fail("m1", time.Hour, sudoWantsPassword)
		r.expectSteps(100*time.Second, replaced, 0, 0)
	},
	"the quorum may need it": func(r recoveryTest) {
		r.setCondition("m1", clusterv1.HealthCheckSucceededCondition, "False", clusterv1.UnhealthyNodeReason)
		r.setCondition("m1", clusterv1.OwnerRemediatedCondition, "False", clusterv1.RemediationDeferredReason)
		r.setCondition("m2", controlplanev1.EtcdMemberHealthyCondition, "False", "Down")
		r.expectSteps(4*time.Minute, kept, 1, 0)
		r.setCondition("m2", controlplanev1.EtcdMemberHealthyCondition, "True", "Up")
		r.expectSteps(time.Minute, kept, 1, 1)
	},
	"another control plane is drained, or only asks for that": func(r recoveryTest) {
		r.SetField(core.MachineKind, "m2", `{"step":"Drained","maintenance":true}`, "metadata", "annotations", hostcare.RecordAnnotation)
		r.setCondition("m1", clusterv1.HealthCheckSucceededCondition, "False", clusterv1.UnhealthyNodeReason)
		r.setCondition("m1", clusterv1.OwnerRemediatedCondition, "False", clusterv1.RemediationDeferredReason)
		r.expectSteps(4*time.Minute, kept, 1, 0)
		r.SetField(core.MachineKind, "m2", `{"step":"Asking","maintenance":true}`, "metadata", "annotations", hostcare.RecordAnnotation)
		r.expectSteps(time.Minute, kept, 1, 1)
	},
	"above the limit, or with a remediation template": func(r recoveryTest) {
		r.setCondition("m1", clusterv1.HealthCheckSucceededCondition, "False", clusterv1.UnhealthyNodeReason)
		r.expectSteps(time.Minute, kept, 0, 0)
	},
	"the Node was deleted": func(r recoveryTest) {
		r.setCondition("m1", clusterv1.HealthCheckSucceededCondition, "False", clusterv1.NodeDeletedReason)
		r.setCondition("m1", clusterv1.OwnerRemediatedCondition, "False", repair.WaitingReason)
		r.expectSteps(time.Minute, replaced, 0, 0)
	},
	"maintenance delays the clean-up, but no deletion": func(r recoveryTest) {
		r.SetField(hosts.HostKind, r.host.name, "true", "metadata", "annotations", hostsv1.MaintenanceAnnotation)
		r.expectAfter(10*time.Second, kept)
		r.setFailed("m1", true)
		r.expectSteps(time.Minute, kept, 0, 0)
		r.replaceMachine("m1")
		r.expectAfter(2*time.Minute, replaced)
		if r.host.claim == "" {
			r.t.Error("the host was cleaned")
		}
	},
}

func TestRecovery(t *testing.T) {
	runner := newTestRunner(t)
	for name, play := range recoveries {
		t.Run(name, func(t *testing.T) {
			r := repairTest{newDatacenter(runner.NewSimulation(1), onHosts(3, 0, 1)).sites[0], t}
			r.expectAfter(2*time.Minute, kept)
			for _, machine := range []string{"m1", "m2", "m3"} {
				r.setCondition(machine, controlplanev1.APIServerPodHealthyCondition, "True", "Running")
			}
			all := r.center.servers
			play(recoveryTest{r, all[slices.IndexFunc(all, func(one *server) bool { return one.owner == "A/m1" })]})
		})
	}
}
