// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/etcdrestore"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations/hosts/rebooting"
)

// The member of the failed Machine still votes.
func TestRebootWaitsForTheRebootOfARepair(t *testing.T) {
	b := newCareBench(t, 3, 0)
	b.expectError(b.request(rebooting.Request{}), "")
	b.until("the drain", b.at(0, hostcare.Draining))
	modify := func(subresource string, value any, path ...string) {
		b.Store.MustModify(b.Store.Find(machineGroupKind, client.ObjectKeyFromObject(b.machine(1))), subresource, set(value, path...))
	}
	modify("", "", "metadata", "annotations", clusterv1.PausedAnnotation) // its health check keeps the result
	modify("", records.Encode(repair.Attempt{Step: repair.Rebooting, Since: b.now, Sent: true}), "metadata", "annotations", repair.AttemptAnnotation)
	modify(statusSubresource, []any{map[string]any{
		"type": clusterv1.HealthCheckSucceededCondition, "status": "False", "reason": "Down", "message": "", "lastTransitionTime": b.now.Format(time.RFC3339),
	}}, "status", "conditions")
	b.pass(time.Minute)
	b.expect("", "")
	expectText(t, hostcare.RecordOf(b.machine(0)).Detail, "a repair reboots")
	b.pass(20 * time.Minute)
	b.expect("reboot0", "")
}

func TestRebootsBeginOnlyInWindows(t *testing.T) {
	b := newCareBench(t, 3, 1)
	b.forceApply(t, `{apiVersion: maintenance.slipway.dev/v1alpha1, kind: MaintenancePolicy, metadata: {namespace: default, name: nights},
		spec: {clusterSelector: {matchExpressions: [{key: none, operator: DoesNotExist}]}, timeZone: Europe/Berlin,
		windows: [{days: [Saturday], start: "23:00", end: "04:00"}]}}`)
	b.expectError(b.request(rebooting.Request{}), "")
	for i, night := range []struct {
		opens time.Time
		hours time.Duration
		log   string
	}{
		{time.Date(2026, 1, 10, 22, 0, 0, 0, time.UTC), 5, "reboot0"},
		{time.Date(2026, 3, 28, 22, 0, 0, 0, time.UTC), 4, "reboot1"},
		{time.Date(2026, 10, 24, 21, 0, 0, 0, time.UTC), 6, "reboot2"},
	} {
		b.now = night.opens.Add(-5 * time.Minute)
		b.pass(0)
		b.expect("", "23:00")
		b.now = night.opens.Add(night.hours*time.Hour - time.Minute)
		b.until("the drain", b.at(i, hostcare.Draining))
		b.pass(2 * time.Minute)
		b.expect(night.log, "23:00")
	}
}

func TestMaintenanceWarnsOfCertificates(t *testing.T) {
	b := newCareBench(t, 3, 0)
	b.until("the maintenance", func() bool { return b.maintain(0) == nil })
	b.pass(340 * day)
	expectText(t, b.certificatesExpiring(t).Message, "slipway host maintain "+b.host(0).Name)
}

func TestClusterIsDeletedDuringAReboot(t *testing.T) {
	for _, i := range []int{0, 1} {
		b := newCareBench(t, int32(3-2*i), 1)
		b.expectError(b.request(rebooting.Request{Command: new("patch"), AllowOutage: true}), "")
		b.until("the reboot", b.at(i, hostcare.Away))
		b.log = nil
		b.expectError(b.Store.Delete(t.Context(), b.findCluster(demoKey).DeepCopy()), "")
		b.run(t)
		if left := len(b.clusterObjects()) + len(b.Store.All(secretKind.GroupKind())); left > 0 || len(b.log) > 0 {
			t.Errorf("%d objects are left, after %v", left, b.log)
		}
	}
}

func TestRotationWaitsForAReboot(t *testing.T) {
	b := newCareBench(t, 3, 0)
	b.addHosts(t, 9)
	b.expectError(b.request(rebooting.Request{}), "")
	b.staysAway = true
	b.until("the reboot", b.at(0, hostcare.Away))
	b.forceApply(t, rotationRequest)
	b.pass(time.Minute)
	b.expectMachines(t, "during the reboot", b.names)
	b.staysAway = false
	b.until("the end", b.ended)
	if b.run(t); authorities.Pending(b.findCluster(demoKey)) {
		t.Errorf("the rotation has not ended: %s", b.why())
	}
}

func TestRecoveryFromAHostThatStaysAway(t *testing.T) {
	systems := &restoreSystems{}
	b := newCareBench(t, 1, 1, newController(etcdrestore.Controller(systems, engine.Key{})))
	systems.Simulator, b.operators[restore.System], b.staysAway = b.Simulator, systems, true
	b.addHosts(t, 9)
	b.expectError(b.request(rebooting.Request{AllowOutage: true}), "")
	b.until("the reboot", b.at(0, hostcare.Away))
	b.clusters[demoKey].initialized = false
	answer := systems.request(t, restore.Request{ID: "1", Snapshot: "last", Fenced: b.names[:1]})
	answer.Approved = true
	if refused := systems.request(t, *answer); refused != nil {
		t.Fatalf("after %s: %s", restore.Encode(*answer), refused.Refusal)
	}
	for range 4 {
		b.wait(t, 3*time.Minute)
	}
	if restore.InProgress(b.findCluster(demoKey)) || slices.Contains(machines.Names(b.machineObjects()), b.names[0]) {
		t.Fatalf("the cluster has not recovered: %s", b.why())
	}
	b.expect("reboot0", "--retry")
}
