// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"sort"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// longestFault limits the faults from other kinds of runs, and so the age of a cache. noticeTime adds the time until a Node is not ready.
const (
	longestFault = 2 * time.Minute
	noticeTime   = longestFault + gracePeriod
)

// handoverTime is the longest time from the check of the quorum to a restart.
const handoverTime = 130 * time.Second

// peers returns the other Machines of the group that are not being deleted.
func (u *updates) peers(machine metav1.Object) []*clusterv1.Machine {
	return u.sim.invariants.machines(func(other *clusterv1.Machine) bool {
		return other.Name != machine.GetName() && other.DeletionTimestamp == nil && groupOf(other) == groupOf(machine)
	})
}

// limits are the most lenient values that the owner of a group had within the noticeTime.
type limits struct {
	fewest, most, unavailable int
	inPlaceOnly               bool
}

func (u *updates) limitsOf(g *group) limits {
	sim, l := u.sim, limits{fewest: 1 << 30, unavailable: 1, inPlaceOnly: true}
	changes := sim.history[g.kind.GroupKind()]
	known := sort.Search(len(changes), func(i int) bool { return sim.now.Sub(changes[i].at) < noticeTime })
	for _, state := range sim.statesSince(g.kind.GroupKind(), types.NamespacedName{Namespace: namespace, Name: g.name}, known) {
		if state == nil { // a move has deleted it
			continue
		}
		replicas, _, _ := unstructured.NestedInt64(state.Object, "spec", "replicas")
		unavailable, _, _ := unstructured.NestedInt64(state.Object, maxUnavailableField...)
		l.fewest, l.most, l.unavailable = min(l.fewest, int(replicas)), max(l.most, int(replicas)), max(l.unavailable, int(unavailable))
		l.inPlaceOnly = l.inPlaceOnly && state.GetAnnotations()[inplace.StrategyAnnotation] == string(inplace.Only)
	}
	return l
}

// checkKept checks both ways to replace a Machine: a successor first, or the deletion first.
func (u *updates) checkKept(before, after *unstructured.Unstructured) {
	sim := u.sim
	if sim.actor.process == nil || before != nil && (before.GetDeletionTimestamp() != nil || after.GetDeletionTimestamp() == nil) {
		return
	}
	l, others, i := u.limitsOf(groupOf(after)), len(u.peers(after)), sim.instanceOfMachine(after.GetName())
	switch healthy, _ := condition(after, clusterv1.HealthCheckSucceededCondition); {
	case !l.inPlaceOnly, sim.recovery.inProgress(): // the user has approved the proposal of the restore
	case before == nil && others >= l.most:
		sim.reportViolation(invariantMachinesKept, "%s creates %s as a successor", sim.actor, kindAndName(after))
	case before != nil && others < l.fewest && healthy != "False" && i != nil && i.registered && sim.now.Sub(i.registeredAt) > longestFault:
		sim.reportViolation(invariantMachinesKept, "%s deletes %s", sim.actor, kindAndName(after))
	}
}

func (u *updates) checkHealthCheck(before, after *unstructured.Unstructured) {
	if n := u.node(after.GetName()); n == nil || !n.busy() && !n.resumes() || u.sim.actor.controller != "machinehealthcheck" {
		return
	}
	previous, _ := condition(before, clusterv1.OwnerRemediatedCondition)
	if current, _ := condition(after, clusterv1.OwnerRemediatedCondition); previous == "" && current != "" {
		u.sim.reportViolation(invariantRestartAllowed, "%s is marked for remediation during its update", kindAndName(after))
	}
}

// checkBegin checks the choice of a Machine, which is in its state from before.
func (u *updates) checkBegin(n *updatedNode, machine *unstructured.Unstructured, record inplace.Record) {
	sim, last := u.sim, inplace.RecordOf(machine)
	if last.Change == record.Change && machine.GetAnnotations()[inplace.RetryAnnotation] != last.ID {
		sim.reportViolation(invariantOneAttempt, "%s repeats the failed update of %s", sim.actor, n.name)
	}
	for _, other := range u.peers(machine) {
		if inplace.RecordOf(other).Ended() && !last.Ended() {
			sim.reportViolation(invariantFailureStops, "%s updates %s after the failure of %s", sim.actor, n.name, other.Name)
		}
	}
	u.checkBudget(n, machine)
}

// checkBudget checks a worker that is chosen, and again when it begins to drain or restart.
func (u *updates) checkBudget(n *updatedNode, machine *unstructured.Unstructured) {
	sim, last, peers, available := u.sim, inplace.RecordOf(machine), u.peers(machine), 0
	for _, other := range peers {
		if u.node(other.Name).seemsUp(noticeTime) {
			available++
		}
	}
	serves := n.running && n.registered && sim.now.Sub(n.restartedAt) > gracePeriod && sim.now.Sub(n.registeredAt) > gracePeriod && !last.Damaged
	if l := u.limitsOf(workerGroup); !n.controlPlane && serves && available < min(l.fewest, len(peers)+1)-l.unavailable {
		sim.reportViolation(invariantMinAvailable, "%s updates %s, which leaves %d of %d available", sim.actor, n.name, available, l.fewest)
	}
}

// resumes reports whether the kubelet has had no time to report after a rollback.
func (n *updatedNode) resumes() bool {
	return n.running && n.updates.sim.now.Sub(n.rolledBackAt) < 10*time.Second
}

// seemsUp allows some time to notice a fault, but none for an update.
func (n *updatedNode) seemsUp(grace time.Duration) bool {
	return n != nil && n.registered && !n.stopped && (n.running || n.updates.sim.now.Sub(n.stoppedAt) < grace)
}

// checkStart checks a node right before its components stop.
func (u *updates) checkStart(n *updatedNode) {
	sim, machine := u.sim, u.sim.find(machineKind, n.name)
	sim.logf("%s: its update starts", n.name)
	if machine.GetDeletionTimestamp() != nil || !n.running {
		return
	}
	for _, other := range u.peers(machine) {
		if peer := u.node(other.Name); peer.answers() && peer.busy() {
			sim.reportViolation(invariantOneUpdate, "the update of %s starts during that of %s", n.name, other.Name)
		}
	}
	record, drained := inplace.RecordOf(machine), isCordoned(sim.workload.node(n.instance)) && sim.workload.appPodsOn(n.name) == 0
	if minorVersion(n.version) != minorVersion(n.next.version) && !drained && !record.Damaged {
		sim.reportViolation(invariantMinorDrains, "%s gets %s without a drain", n.name, n.next.version)
	}
	// An extension that has reported work without doing any chooses its own time.
	if n.controlPlane && u.extension.feigned != record.ID {
		u.checkControlPlaneStart(n, record)
	}
}

func (u *updates) checkControlPlaneStart(n *updatedNode, record inplace.Record) {
	sim, voters, others := u.sim, 0, 0
	for _, m := range sim.workload.members() {
		if m.Learner {
			continue
		}
		if voters++; m.instance != n.instance && u.node(m.instance.name).seemsUp(handoverTime) {
			others++
		}
	}
	switch own, _ := sim.workload.memberOn(n.instance); {
	case !record.Damaged && !mentions(u.kubeadmConfig().Object, n.next.version):
		sim.reportViolation(invariantRecordedSpec, "kubeadm on %s reads another version than %s from its ConfigMap", n.name, n.next.version)
	case voters == 1, n.stopped:
	case others < etcdmodel.Quorum(voters):
		sim.reportViolation(invariantEtcdQuorum, "the update of %s leaves %d healthy of %d voters", n.name, others, voters)
	case own.ID == sim.workload.etcd.Leader && sim.workload.leaderSince.Before(record.Since):
		sim.reportViolation(invariantLeaderHandover, "the update of %s stops the leader", n.name)
	}
}

// checkDataVersion is called when an instance begins to run a version. It does nothing in other kinds of runs.
func (u *updates) checkDataVersion(i *instance) {
	if u == nil || !i.controlPlane {
		return
	}
	lowest := minorVersion(i.version)
	if lowest < u.dataMinor {
		u.sim.reportViolation(invariantNoReturn, "%s runs %s after etcd has converted its data", i.name, i.version)
	}
	for _, m := range u.sim.workload.members() {
		lowest = min(lowest, minorVersion(m.instance.version))
	}
	u.dataMinor = max(u.dataMinor, lowest)
	if r := u.sim.recovery; r != nil && r.host(i.providerID).data != nil {
		r.host(i.providerID).data.minor = u.dataMinor // etcd converts it also if the API server does not start
	}
}

// checkRecorded checks a Machine that returns to service.
func (u *updates) checkRecorded(n *updatedNode) {
	if recorded := u.recorded(n.name); recorded != n.settings || n.stopped {
		u.sim.reportViolation(invariantRecordedSpec, "%s has %+v (stopped: %t), and its objects have %+v", n.name, n.settings, n.stopped, recorded)
	}
}

// checkCordon checks a write to the workload cluster. It does nothing in other kinds of runs.
func (u *updates) checkCordon(after *unstructured.Unstructured) {
	if u != nil && after != nil && after.GetKind() == nodeKind.Kind && u.cordoned[after.GetName()] && !isCordoned(after) {
		u.sim.reportViolation(invariantCordonKept, "%s lifts the cordon of %s", u.sim.actor, kindAndName(after))
	}
}
