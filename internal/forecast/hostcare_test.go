// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"strings"
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/hosts/rebooting"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestRebootsSurviveMovesAndLostStatuses(t *testing.T) {
	b := newCareBench(t, 3, 2)
	b.cordon(4, true)
	secrets := len(b.Store.All(secretKind.GroupKind()))
	b.expectError(b.request(rebooting.Request{Command: new("patch")}), "")
	b.expectError(b.request(rebooting.Request{Command: new("other")}), "already in progress")
	if got := diagnosis.RebootProgress(b.tree()); got != "0 of 5 hosts rebooted" {
		t.Errorf("the progress is %q", got)
	}
	b.until("the second reboot", b.at(1, hostcare.Away))
	b.pauseForMove(t, true)
	b.replaceIdentities()
	b.now = b.now.Add(time.Hour) // no deadline counts a pause
	b.pauseForMove(t, false)
	b.until("a worker is drained", b.at(3, hostcare.Stopping))
	for _, machine := range b.Store.All(machineGroupKind) {
		b.removeStatus(t, machine)
	}
	b.until("the end", b.ended)
	b.expect("patch0 reboot0 patch1 reboot1 patch2 reboot2 patch3 reboot3 patch4 reboot4", "")
	b.expectMachines(t, "at the end", b.names)
	for i := range b.names {
		if b.node(i).Spec.Unschedulable != (i == 4) {
			t.Errorf("Node %d has the wrong cordon", i)
		}
	}
	if len(b.Store.All(secretKind.GroupKind())) != secrets {
		t.Error("the patch command is still stored")
	}
}

func TestRebootsStopAtTheFirstFailure(t *testing.T) {
	b := newCareBench(t, 3, 0)
	b.patchFails = true
	b.expectError(b.request(rebooting.Request{Command: new("patch")}), "")
	b.until("the stop", b.stopped)
	b.pass(time.Hour)
	b.expect("patch0", "{slipway rollout reboot demo --retry true}")
	cluster := b.clusterObjects()[0]
	b.expectError(rebooting.Wait(t.Context(), b.Store, cluster, hostcare.RunOf(cluster).ID, 0, nil), "exit code 7")
	b.expectError(b.request(rebooting.Request{}), "have stopped")

	b.patchFails, b.staysAway = false, true
	b.expectError(b.request(rebooting.Request{Retry: true}), "")
	b.until("the reboot", b.at(0, hostcare.Away))
	b.pass(time.Hour)
	b.expect("patch0 reboot0", "has not returned")

	b.staysAway = false
	b.expectError(b.request(rebooting.Request{Retry: true}), "")
	b.until("the next reboot", b.at(1, hostcare.Away))
	b.staysAway = true
	b.addHosts(t, 9)
	b.pass(18 * time.Minute)
	b.expectMachines(t, "during the reboot", b.names)
	b.pass(time.Hour)
	b.run(t)
	if slices.Contains(machines.Names(b.machineObjects()), b.names[1]) {
		t.Fatal("the lost host is not repaired")
	}
	b.expect("patch1 reboot1", "has not returned")

	b.patchFails = true
	b.expectError(b.request(rebooting.Request{Retry: true}), "")
	b.until("the stop", b.stopped)
	b.expectError(b.request(rebooting.Request{Cancel: true}), "")
	b.until("the cordon is lifted", func() bool { return !b.node(2).Spec.Unschedulable })
	b.expect("patch2", "")
}

func TestRebootsPassOverABlockedDrain(t *testing.T) {
	b := newCareBench(t, 1, 2)
	labels := map[string]string{"app": "db"}
	meta := metav1.ObjectMeta{Namespace: "default", Name: "db", Labels: labels}
	pod := staticPod("db", &host{node: b.names[1]}, metav1.NewTime(b.now))
	pod.ObjectMeta = meta
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: meta, Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: labels}}}
	b.expectError(b.clusters[demoKey].create(pod, budget), "")
	b.expectError(b.request(rebooting.Request{}), "--allow-outage")
	b.expectError(b.request(rebooting.Request{AllowOutage: true}), "")
	b.until("the drain", b.at(1, hostcare.Draining))
	b.pass(time.Minute)
	b.pass(2 * time.Hour)
	b.expect("reboot0 reboot2", "cannot end, so it stops no Pod")
	b.expectError(b.clusters[demoKey].store.Delete(t.Context(), budget), "")
	b.pass(4 * time.Hour)
	b.until("the end", b.ended)
	b.expect("reboot1", "")
}

func TestPolicyRebootsOnceInItsWindow(t *testing.T) {
	b := newCareBench(t, 1, 2)
	policy := func(secret string) {
		b.forceApply(t, `{apiVersion: maintenance.slipway.dev/v1alpha1, kind: MaintenancePolicy, metadata: {namespace: default, name: nights},
			spec: {clusterSelector: {matchExpressions: [{key: none, operator: DoesNotExist}]}, windows: [{start: "20:00", end: "23:00"}], reboots: {`+secret+`}}}`)
	}
	nextWindow := func() {
		b.now = b.now.Truncate(day).Add(day + 21*time.Hour)
		b.pass(0)
	}
	b.keepsAsking = true
	b.ask(0, true)
	b.ask(2, true)
	policy("")
	b.pass(time.Minute)
	b.expect("", "20:00")
	b.forceApply(t, "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: other}, data: {command: aWQ=}}")
	policy("patchCommandSecret: other")
	nextWindow()
	b.expect("", "needs the type")
	b.forceApply(t, "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: patch}, type: slipway.dev/patch-command, data: {command: aWQ=}}")
	policy("patchCommandSecret: patch")
	nextWindow()
	b.expect("id2 reboot2", "only control plane")
	nextWindow()
	b.expect("", "until it stops asking")
	b.ask(2, false)
	nextWindow()
	b.ask(2, true)
	nextWindow()
	b.expect("id2 reboot2", "")
}

func TestMaintenanceHoldsRepairsAndRollouts(t *testing.T) {
	for _, test := range []struct {
		i              int
		owner, changes string
	}{{0, createdControlPlane, "version: v1.36.1"}, {3, createdWorkers, `rollout: {after: "2026-01-02T06:00:00Z"}`}} {
		b, i := newCareBench(t, 3, 1), test.i
		b.addHosts(t, 9)
		b.until("the maintenance", func() bool { return b.maintain(i) == nil })
		if !b.node(i).Spec.Unschedulable || b.withdrawn[b.names[i]] != (i == 0) {
			t.Fatalf("Machine %d is not ready for its maintenance", i)
		}
		b.cordon(i, false)
		b.until("the cordon is back", func() bool { return b.node(i).Spec.Unschedulable && b.maintain(i) == nil })
		b.staysAway = true
		b.powerOff(i)
		b.pass(day)
		b.expectMachines(t, "while the host is off", b.names)
		b.expect("", "{slipway host maintain "+b.host(i).Name+" --done true}")
		b.expectError(b.handBack(i), "not complete")
		b.pass(time.Minute)
		b.expectError(b.handBack(i), "no route to host")
		b.staysAway = false
		b.until("the return", func() bool { return b.handBack(i) == nil })
		if b.node(i).Spec.Unschedulable || len(b.withdrawn) > 0 {
			t.Fatalf("Machine %d is not in service", i)
		}

		b.until("the next maintenance", func() bool { return b.maintain(i) == nil })
		b.change(t, test.owner, "", test.changes)
		if machines.Deleting(b.machine(i)) {
			t.Fatalf("a rollout deletes Machine %d", i)
		}
		b.expectError(b.handBack(i), "not complete")
		b.until("the rollout", func() bool { return !slices.Contains(machines.Names(b.machineObjects()), b.names[i]) })
	}
}

func TestMaintenanceKeepsTheQuorum(t *testing.T) {
	b := newCareBench(t, 3, 0)
	b.expectError(b.maintain(0), "not complete")
	b.clusters[demoKey].stopHost(b.machine(2).Spec.ProviderID)
	b.pass(time.Minute)
	b.expectError(b.maintain(0), "would lose its quorum")
	if b.node(0).Spec.Unschedulable {
		t.Error("a control plane is cordoned although etcd needs it")
	}
	b.expectError(b.maintain(1), "only one control plane")
	b.until("the request is withdrawn", func() bool { return b.handBack(0) == nil })
	b.expectError(b.maintain(1), "cannot maintain Host "+b.host(1).Name+": etcd would lose")
	b.until("the maintenance of the failed host", func() bool { return b.maintain(2) == nil })

	// The host may be switched off again at any time, so no other one restarts or leaves.
	b.offUntil[b.names[2]] = b.now
	b.pass(time.Minute)
	b.change(t, createdControlPlane, "annotations: {slipway.dev/update-strategy: InPlaceIfPossible}", "version: v1.36.1")
	b.expectError(b.Store.Delete(t.Context(), b.machine(0)), "")
	b.pass(time.Minute)
	for i := range b.names {
		if machine := b.machine(i); machine.Spec.Version != "v1.36.0" || !machines.HasControlPlaneHook(machine) {
			t.Errorf("Machine %d was updated or released", i)
		}
	}
}

func TestFreeHostInMaintenanceIsNotClaimed(t *testing.T) {
	b := newCareBench(t, 1, 0)
	b.addHosts(t, 9)
	b.expectError(b.inventory().Maintain(t.Context(), "h9", false, -1), "have not checked") // no simulated controller answers
	b.forceApply(t, "{"+createdWorkers+"}, spec: {replicas: 1}}")
	b.pass(0)
	if len(b.blocked) != 1 || !strings.Contains(b.blocked[0].Message, "in maintenance") {
		t.Fatalf("blocked are %v", b.blocked)
	}
	b.expectError(b.inventory().HandBack(t.Context(), "h9", -1), "")
	b.until("the worker", func() bool { return machines.Count(b.machineObjects()).Ready == 2 })
}
