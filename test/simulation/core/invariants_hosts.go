// SPDX-License-Identifier: Apache-2.0

package core

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// checkInstanceCreated checks that no Machine gets a second instance.
func (inv *Invariants) checkInstanceCreated(object, machine *unstructured.Unstructured) {
	inv.instanceCount[lifecycle.FirstUID(machine)]++
	if inv.instanceCount[lifecycle.FirstUID(machine)] > 1 {
		inv.sim.ReportViolation(invariantOneInstance, "%s gets a second instance, for %s", KindAndName(machine), KindAndName(object))
	}
}

// checkInstanceTerminated checks a host before its provider terminates it.
func (inv *Invariants) checkInstanceTerminated(i *Instance) {
	sim := inv.sim
	if inv.clusterDeleting() || !i.Registered || i.ControlPlane && sim.Restoring() {
		return
	}
	if i.ControlPlane {
		if _, isMember := sim.Workload.MemberOn(i); isMember && sim.controlPlaneInitialized() && sim.Workload.APIAvailable() && !inv.controlPlaneDeleting() {
			sim.ReportViolation(invariantMemberBeforeHost, "instance %s is terminated while it is an etcd member", i.Name)
		}
		return
	}
	if pods := sim.Workload.AppPodsOn(i.Name); pods > 0 && sim.Workload.Node(i) != nil && nodeReadyStatus(sim.Workload.Node(i)) == "True" &&
		!inv.controlPlaneDeleting() {
		sim.ReportViolation(invariantEviction, "instance %s is terminated with %d Pods of the application", i.Name, pods)
	}
}

func (inv *Invariants) controlPlaneDeleting() bool {
	controlPlane := inv.sim.Find(ControlPlaneKind, ControlPlaneName)
	return controlPlane == nil || controlPlane.GetDeletionTimestamp() != nil
}

// checkMemberRemoval checks a requested removal before etcd and the operator do. Members that stopped a
// moment ago still count as healthy.
func (inv *Invariants) checkMemberRemoval(removed Member) {
	sim := inv.sim
	if inv.clusterDeleting() {
		return
	}
	if machine := sim.Find(MachineKind, removed.Instance.Name); !removed.Started() && removed.Instance.Running &&
		machine != nil && machine.GetDeletionTimestamp() == nil {
		sim.ReportViolation(invariantJoiningMemberKept, "%s removes member %s, which was just added", sim.Actor, removed.Instance.Name)
	}
	voters, healthy := 0, 0
	for _, m := range sim.Workload.Members() {
		if m.Learner || m.ID == removed.ID {
			continue
		}
		voters++
		if m.Started() && (m.Instance.Running || sim.Now.Sub(m.Instance.StoppedAt) < GracePeriod) {
			healthy++
		}
	}
	if sim.Workload.Etcd.Leader == removed.ID && removed.Running && healthy > 0 && sim.APIFaults == (APIFaults{}) &&
		sim.Now.Sub(sim.Workload.LeaderSince) > GracePeriod/3 {
		sim.ReportViolation(InvariantLeaderHandover, "%s removes member %s, which is the leader", sim.Actor, removed.Instance.Name)
	}
	if healthy < etcdmodel.Quorum(voters) {
		sim.ReportViolation(InvariantEtcdQuorum, "%s removes member %s, which leaves %d healthy of %d voters", sim.Actor, removed.Instance.Name, healthy, voters)
	}
	for _, m := range sim.Workload.Members() {
		if m.ID != removed.ID && m.Learner && m.Running && sim.Now.Sub(m.activeSince()) > GracePeriod/3 {
			sim.ReportViolation(invariantOneMemberChange, "member %s is removed before %s is promoted", removed.Instance.Name, m.Instance.Name)
		}
	}
}

// checkJoinRefused checks that no two hosts join etcd at the same time. The simulated kubeadm retries
// longer than the real one, which would give up.
func (inv *Invariants) checkJoinRefused(i *Instance) {
	for _, m := range inv.sim.Workload.Members() {
		if m.Learner && m.Instance.Running && inv.sim.InstanceOfMachine(m.Instance.Name) == m.Instance && inv.sim.Now.Sub(m.activeSince()) < GracePeriod {
			inv.sim.ReportViolation(invariantOneMemberChange, "%s joins while %s is still joining", i.Name, m.Instance.Name)
		}
	}
}

func (inv *Invariants) checkWorkloadWrite(before, after *unstructured.Unstructured) {
	actor := inv.sim.Actor
	if actor.Process == nil {
		return
	}
	for _, hook := range inv.sim.Hooks.OnWorkloadWrite {
		hook(before, after)
	}
	if after == nil && before.GetKind() == podKind.Kind && inv.sim.Workload.budgetExhausted && isAppPod(before) {
		inv.sim.ReportViolation(invariantEviction, "%s deletes %s in spite of its disruption budget", actor, KindAndName(before))
	}
}

// CheckVersionSkew checks the version of a host that registers its Node.
func (inv *Invariants) CheckVersionSkew(i *Instance) {
	for _, hook := range inv.sim.Hooks.OnVersion {
		hook(i)
	}
	version := MinorVersion(i.Version)
	for _, other := range inv.sim.Cloud.RunningInstances(func(o *Instance) bool { return o.ControlPlane && o.Registered && o != i }) {
		otherVersion := MinorVersion(other.Version)
		if i.ControlPlane && (version > otherVersion+1 || otherVersion > version+1) || !i.ControlPlane && (version > otherVersion || version+3 < otherVersion) {
			inv.sim.ReportViolation(invariantVersionSkew, "%s of %s joins beside %s of %s", i.Name, i.Version, other.Name, other.Version)
		}
	}
}

func MinorVersion(text string) int {
	parsed, err := version.ParseSemantic(text)
	if err != nil {
		return 0
	}
	return int(parsed.Minor())
}

// checkRemediation checks a Machine that a health check marks for remediation. A reconcile that started
// after the workload cluster became unreachable has no evidence against the Machine, unless a user
// requested the remediation.
func (inv *Invariants) checkRemediation(machine *unstructured.Unstructured) {
	sim := inv.sim
	if sim.Hooks.EtcdData != nil {
		sim.Hooks.EtcdData.CheckWorkerKept(machine.GetName(), "requests the remediation of")
	}
	_, requested := machine.GetAnnotations()[clusterv1.RemediateMachineAnnotation]
	requested = requested || inplace.RecordOf(machine).Damaged && sim.Actor.Controller == "kubeadmcontrolplane" // its failed update is the evidence
	if !requested && !sim.Workload.Connected && !sim.Workload.ConnectedUntil.IsZero() && sim.Actor.StartedAt.After(sim.Workload.ConnectedUntil) {
		sim.ReportViolation(invariantNoRemediationUnreachable, "%s is marked for remediation while the workload cluster is unreachable", KindAndName(machine))
	}
}
