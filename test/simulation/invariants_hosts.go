// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
)

// checkInstanceCreated checks that no Machine gets a second instance.
func (inv *invariants) checkInstanceCreated(object, machine *unstructured.Unstructured) {
	inv.instanceCount[lifecycle.FirstUID(machine)]++
	if inv.instanceCount[lifecycle.FirstUID(machine)] > 1 {
		inv.sim.reportViolation(invariantOneInstance, "%s gets a second instance, for %s", kindAndName(machine), kindAndName(object))
	}
}

// checkInstanceTerminated checks a host before its provider terminates it.
func (inv *invariants) checkInstanceTerminated(i *instance) {
	sim := inv.sim
	if inv.clusterDeleting() || !i.registered || i.controlPlane && sim.recovery.inProgress() {
		return
	}
	if i.controlPlane {
		if _, isMember := sim.workload.memberOn(i); isMember && sim.controlPlaneInitialized() && sim.workload.apiAvailable() && !inv.controlPlaneDeleting() {
			sim.reportViolation(invariantMemberBeforeHost, "instance %s is terminated while it is an etcd member", i.name)
		}
		return
	}
	if pods := sim.workload.appPodsOn(i.name); pods > 0 && sim.workload.node(i) != nil && nodeReadyStatus(sim.workload.node(i)) == "True" && !inv.controlPlaneDeleting() {
		sim.reportViolation(invariantEviction, "instance %s is terminated with %d Pods of the application", i.name, pods)
	}
}

func (inv *invariants) controlPlaneDeleting() bool {
	controlPlane := inv.sim.find(controlPlaneKind, controlPlaneName)
	return controlPlane == nil || controlPlane.GetDeletionTimestamp() != nil
}

// checkMemberRemoval checks a requested removal before etcd and the operator do. Members that stopped a
// moment ago still count as healthy.
func (inv *invariants) checkMemberRemoval(removed member) {
	sim := inv.sim
	if inv.clusterDeleting() {
		return
	}
	if machine := sim.find(machineKind, removed.instance.name); !removed.Started() && removed.instance.running && machine != nil && machine.GetDeletionTimestamp() == nil {
		sim.reportViolation(invariantJoiningMemberKept, "%s removes member %s, which was just added", sim.actor, removed.instance.name)
	}
	voters, healthy := 0, 0
	for _, m := range sim.workload.members() {
		if m.Learner || m.ID == removed.ID {
			continue
		}
		voters++
		if m.Started() && (m.instance.running || sim.now.Sub(m.instance.stoppedAt) < gracePeriod) {
			healthy++
		}
	}
	if sim.workload.etcd.Leader == removed.ID && removed.Running && healthy > 0 && sim.apiFaults == (apiFaults{}) && sim.now.Sub(sim.workload.leaderSince) > gracePeriod/3 {
		sim.reportViolation(invariantLeaderHandover, "%s removes member %s, which is the leader", sim.actor, removed.instance.name)
	}
	if healthy < etcdmodel.Quorum(voters) {
		sim.reportViolation(invariantEtcdQuorum, "%s removes member %s, which leaves %d healthy of %d voters", sim.actor, removed.instance.name, healthy, voters)
	}
	for _, m := range sim.workload.members() {
		if m.ID != removed.ID && m.Learner && m.Running && sim.now.Sub(m.activeSince()) > gracePeriod/3 {
			sim.reportViolation(invariantOneMemberChange, "member %s is removed before %s is promoted", removed.instance.name, m.instance.name)
		}
	}
}

// checkJoinRefused checks that no two hosts join etcd at the same time. The simulated kubeadm retries
// longer than the real one, which would give up.
func (inv *invariants) checkJoinRefused(i *instance) {
	for _, m := range inv.sim.workload.members() {
		if m.Learner && m.instance.running && inv.sim.instanceOfMachine(m.instance.name) == m.instance && inv.sim.now.Sub(m.activeSince()) < gracePeriod {
			inv.sim.reportViolation(invariantOneMemberChange, "%s joins while %s is still joining", i.name, m.instance.name)
		}
	}
}

func (inv *invariants) checkWorkloadWrite(before, after *unstructured.Unstructured) {
	actor := inv.sim.actor
	if actor.process == nil {
		return
	}
	inv.sim.updates.checkCordon(after)
	inv.sim.disks.checkClaimKept(before, after)
	if after == nil && before.GetKind() == nodeKind.Kind && inv.sim.recovery.acts() {
		inv.sim.recovery.checkWorkerKept(before.GetName(), "deletes the Node of")
	}
	if after == nil && before.GetKind() == podKind.Kind && inv.sim.workload.budgetExhausted && isAppPod(before) {
		inv.sim.reportViolation(invariantEviction, "%s deletes %s in spite of its disruption budget", actor, kindAndName(before))
	}
}

// checkVersionSkew checks the version of a host that registers its Node.
func (inv *invariants) checkVersionSkew(i *instance) {
	inv.sim.updates.checkDataVersion(i)
	version := minorVersion(i.version)
	for _, other := range inv.sim.cloud.runningInstances(func(o *instance) bool { return o.controlPlane && o.registered && o != i }) {
		otherVersion := minorVersion(other.version)
		if i.controlPlane && (version > otherVersion+1 || otherVersion > version+1) || !i.controlPlane && (version > otherVersion || version+3 < otherVersion) {
			inv.sim.reportViolation(invariantVersionSkew, "%s of %s joins beside %s of %s", i.name, i.version, other.name, other.version)
		}
	}
}

func minorVersion(text string) int {
	parsed, err := version.ParseSemantic(text)
	if err != nil {
		return 0
	}
	return int(parsed.Minor())
}

// checkRemediation checks a Machine that a health check marks for remediation. A reconcile that started
// after the workload cluster became unreachable has no evidence against the Machine, unless a user
// requested the remediation.
func (inv *invariants) checkRemediation(machine *unstructured.Unstructured) {
	sim := inv.sim
	if sim.recovery != nil {
		sim.recovery.checkWorkerKept(machine.GetName(), "requests the remediation of")
	}
	_, requested := machine.GetAnnotations()[clusterv1.RemediateMachineAnnotation]
	requested = requested || inplace.RecordOf(machine).Damaged && sim.actor.controller == "kubeadmcontrolplane" // its failed update is the evidence
	if !requested && !sim.workload.connected && !sim.workload.connectedUntil.IsZero() && sim.actor.startedAt.After(sim.workload.connectedUntil) {
		sim.reportViolation(invariantNoRemediationUnreachable, "%s is marked for remediation while the workload cluster is unreachable", kindAndName(machine))
	}
}
