// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// preTerminateHook is an annotation that keeps the host of a deleted Machine until its member has left etcd.
const preTerminateHook = controlplanev1.PreTerminateHookCleanupAnnotation

// loadBalancerGracePeriod is how long a deleted Machine keeps its member and its API server at least. The load balancer
// removes a Machine when it sees the deletion timestamp, and sends it clients until then.
const loadBalancerGracePeriod = 3 * time.Second

// deletingMachinesWithHook are sorted by the time of their deletion.
func deletingMachinesWithHook(s *state) []*machineState {
	hooked := slices.DeleteFunc(slices.Clone(s.all), func(machine *machineState) bool {
		_, exists := machine.Annotations[preTerminateHook]
		return !machine.deleting || !exists
	})
	return slices.SortedFunc(slices.Values(hooked), compareDeletionTime)
}

func compareDeletionTime(a, b *machineState) int {
	return cmp.Or(a.DeletionTimestamp.Compare(b.DeletionTimestamp.Time), cmp.Compare(a.Name, b.Name))
}

// addMissingHooks adds the hook to Machines that were created elsewhere. It is the first step, because later ones may delete
// a Machine.
func addMissingHooks(s *state) *plan.Decision {
	var actions []plan.Action
	for _, machine := range s.active {
		if _, exists := machine.Annotations[preTerminateHook]; exists {
			continue
		}
		intent := plan.IntentFor(machineKind, machine)
		intent.SetAnnotations(withAnnotation(machine.Annotations, preTerminateHook, ""))
		if patch, needed := plan.SyncFields(machineKind, machine.Machine, intent, name, "its host must not be deleted before its etcd member is removed", "/metadata/annotations"); needed {
			actions = append(actions, patch)
		}
	}
	if len(actions) == 0 {
		return nil
	}
	return new(plan.Act("HoldingHosts", "", failedActionLast(s, actions)...))
}

func removeHook(machine *machineState, reason string) plan.Action {
	return plan.RemoveAnnotation(machineKind, machine.Machine, preTerminateHook, reason)
}

// removeHooks releases the hosts of all deleted Machines at once, when the whole control plane is being deleted.
func removeHooks(s *state, reason string) []plan.Action {
	var actions []plan.Action
	for _, machine := range deletingMachinesWithHook(s) {
		actions = append(actions, removeHook(machine, reason))
	}
	return actions
}

// releaseDeletingMachines removes the members of deleted Machines from etcd, one at a time, and then the hooks that keep
// their hosts. A Machine whose drain takes long does not delay the others.
func releaseDeletingMachines(s *state) *plan.Decision {
	var released []plan.Action
	var decisions []plan.Decision
	for _, machine := range deletingMachinesWithHook(s) {
		if reason := releaseReason(s, machine); reason != "" {
			released = append(released, removeHook(machine, reason))
			continue
		}
		decisions = append(decisions, releaseMachine(s, machine))
	}
	if len(released) > 0 {
		return new(plan.Act("ReleasingHosts", "", released...))
	}
	return choose(s, decisions)
}

// releaseReason explains why the host of a deleted Machine need not wait for anything; empty when it has to.
func releaseReason(s *state, machine *machineState) string {
	switch {
	case s.holdsNoData:
		return "the control plane is not initialized yet, so the host holds no data"
	case !s.stackedEtcd:
		return ""
	case machine.noMember:
		return "it has no etcd member"
	case s.unreachable == "" && machine.member == nil && (machine.remediationRequested() || !hasHost(machine.Machine)) && s.Etcd.Value.WithUnhealthyVoter().HasQuorum():
		return "it has no etcd member and will not start, and etcd would keep its quorum even with another unhealthy voter"
	default:
		return ""
	}
}

// releaseMachine returns the next step for a deleted Machine that may have an etcd member or clients of its API server.
func releaseMachine(s *state, machine *machineState) plan.Decision {
	if decision := moveLeader(s, machine); decision != nil {
		return *decision
	}
	if s.stackedEtcd && s.unreachable == "" && machine.member == nil {
		return plan.Wait("WaitingForJoin", fmt.Sprintf("Machine %s is being deleted and keeps its host: kubeadm may be running there, and a new etcd member without a host could cost the quorum; "+
			"the host is deleted after the join has succeeded or failed, at %s at the latest", machine.Name, machine.joinDeadline.UTC().Format(time.RFC3339))).RecheckAt(machine.joinDeadline)
	}
	if !memberRemovableNow(s, machine) {
		if decision := waitBeforeRelease(s, machine); decision != nil {
			return *decision
		}
	}
	if !s.stackedEtcd {
		return plan.Act("ReleasingHosts", "", removeHook(machine, "another control-plane Machine is healthy, and etcd is external"))
	}
	left := s.Etcd.Value.Without(machine.member.ID)
	if !left.HasQuorum() {
		return keepHost(machine, fmt.Sprintf("etcd would lose its quorum without member %s: there would be %s", machine.member, left))
	}
	return plan.Act("RemovingMember", "", removeMember(s, plan.RefTo(machineKind, machine), *machine.member, fmt.Sprintf("Machine %s is being deleted; then there are %s", machine.Name, left)))
}

// memberRemovableNow reports whether the member of a deleted Machine has no vote that counts, so that its removal need not wait
// for the drain or for joins. While such a member is listed, etcd may refuse others, and a learner could still get a vote on a
// host that is about to be removed. A voter that does not answer qualifies only if its Machine failed the health check, or if
// every healthy Machine is being deleted and its Pod is not Ready either: a single missing answer proves nothing.
func memberRemovableNow(s *state, machine *machineState) bool {
	if !s.stackedEtcd || s.unreachable != "" || machine.member == nil {
		return false
	}
	if machine.member.Learner || !machine.member.Started() {
		return true
	}
	return !machine.hasVote && (machine.remediationRequested() || !anyHealthy(s.active) && podHealthyCondition(s, machine, etcdPod).Status != metav1.ConditionTrue)
}

// moveLeaderAttempts is the number of attempts to move the leadership before the leader is removed anyway. The other members then
// elect a leader, which stops etcd for about a second.
const moveLeaderAttempts = 3

// moveLeader moves the leadership away from the member of a Machine that is about to be removed. It returns nil if the member is
// not the leader or cannot be reached. It is the first step of a removal: only the leader can transfer the leadership, and later
// steps may stop the kubelet and the API server through which it is reached. The membership stays the same.
func moveLeader(s *state, machine *machineState) *plan.Decision {
	if !s.stackedEtcd || s.unreachable != "" || machine.member == nil || moveLeaderFails(s) {
		return nil
	}
	view, member := s.Etcd.Value, *machine.member
	leader, known := view.Leader()
	if !known || leader.ID != member.ID || view.Statuses[view.NodeOf(member)].Err != "" {
		return nil
	}
	next, found := nextLeader(s, machine)
	if !found {
		return nil
	}
	cause := "deleted"
	if machine.update.Active() && !machine.deleting {
		cause = "updated"
	} else if hostcare.RecordOf(machine).Holds() && !machine.deleting {
		cause = "taken out of service"
	}
	return new(plan.Act("MovingLeader", "", plan.Operate{
		System: etcd.System, Reason: fmt.Sprintf("Machine %s is being %s, and etcd would stop until the election of another leader", machine.Name, cause),
		Operation: etcd.MoveLeader{Ref: plan.RefTo(machineKind, machine), Cluster: clusterKey(s.Snapshot), Nodes: reachableEtcdNodes(view), From: member, To: next},
	}))
}

func moveLeaderFails(s *state) bool {
	return s.LastFailure.OfOperation(etcd.MoveLeader{}) && s.LastFailure.Count >= moveLeaderAttempts
}

// waitBeforeRelease returns the reason why the member and the API server of a deleted Machine have to stay for now; nil when
// there is none.
func waitBeforeRelease(s *state, machine *machineState) *plan.Decision {
	deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
	due := machine.DeletionTimestamp.Add(loadBalancerGracePeriod)
	needed := neededReason(s, machine)
	own, others := otherHooks(machine.Machine)
	switch {
	case s.unreachable != "":
		return new(keepHost(machine, s.unreachable))
	case needed != "":
		return new(keepHost(machine, needed))
	case deleting == nil || deleting.Status != metav1.ConditionTrue || deleting.Reason != clusterv1.WaitingForPreTerminateHookReason:
		progress := "the deletion has just begun"
		if deleting != nil && deleting.Status == metav1.ConditionTrue {
			progress = deleting.Reason
		}
		return new(plan.Wait("WaitingForDrain", fmt.Sprintf("Machine %s stays in the control plane until its Node is drained (%s)", machine.Name, progress)))
	case len(own)+len(others) > 0:
		return new(plan.Wait(clusterv1.WaitingForPreTerminateHookReason, fmt.Sprintf("Machine %s stays in the control plane: %s", machine.Name, machines.DeletionHooksMessage(own, others))))
	case s.Now.Before(due):
		return new(plan.Wait("WaitingForLoadBalancer", fmt.Sprintf("Machine %s stays in the control plane until %s, when the load balancer sends it no more clients", machine.Name, due.UTC().Format(time.RFC3339))).RecheckAt(due))
	}
	if pending := pendingJoins(s); len(pending) > 0 {
		return new(plan.Wait("WaitingForJoin", fmt.Sprintf("Machine %s stays in the control plane until %s has joined, because the etcd membership changes once at a time", machine.Name, joinNames(pending))))
	}
	return nil
}

// neededReason explains why a deleted Machine has to stay until another one has joined; empty when it does not. Either no other
// healthy Machine would remain, or etcd would keep fewer healthy members than a quorum of spec.replicas. So Machines that a
// user deletes all at once are replaced one by one.
func neededReason(s *state, machine *machineState) string {
	if !slices.ContainsFunc(s.all, func(other *machineState) bool { return other != machine && other.healthy }) {
		return "no other Machine of the control plane is healthy"
	}
	if cause := neededForCare(s, machine); cause != "" {
		return cause
	}
	if !anyHealthy(s.active) {
		return "all other healthy Machines of the control plane are being deleted too"
	}
	if !s.stackedEtcd || !machine.hasVote {
		return ""
	}
	left, least := s.Etcd.Value.Without(machine.member.ID).Healthy, etcd.Quorum(s.replicas)
	if left >= least {
		return ""
	}
	return fmt.Sprintf("etcd would be left with %s, and with spec.replicas %d it needs %d until a new Machine has joined", plan.Pluralize(left, "healthy member", "healthy members"), s.replicas, least)
}

func keepHost(machine *machineState, reason string) plan.Decision {
	return plan.Wait("DepartureHeld", fmt.Sprintf("Machine %s is being deleted and keeps its host: %s; to delete the host anyway and accept the loss, remove the annotation %s from the Machine", machine.Name, reason, preTerminateHook))
}

// otherHooks returns the pre-terminate hooks of Slipway's providers and of others. Their controllers may still need the API
// server on the Machine.
func otherHooks(machine *clusterv1.Machine) (own, others []string) {
	own, others = machines.DeletionHooks(machine, clusterv1.PreTerminateDeleteHookAnnotationPrefix)
	return slices.DeleteFunc(own, func(key string) bool { return key == preTerminateHook }), others
}

// nextLeader returns the member that takes over the leadership: the one on the newest active Machine, because a rollout
// replaces that last. If all Machines are being deleted it is a member that leaves later, so that no two members pass the
// leadership to each other.
func nextLeader(s *state, removed *machineState) (etcd.Member, bool) {
	candidates := sortedByAge(s.active)
	slices.Reverse(candidates)
	later := sortedByAge(slices.DeleteFunc(slices.Clone(s.all), func(machine *machineState) bool {
		return !machine.deleting || !removed.deleting || compareDeletionTime(machine, removed) < 0
	}))
	slices.Reverse(later)
	for _, machine := range slices.Concat(candidates, later) {
		if machine != removed && machine.hasVote {
			return *machine.member, true
		}
	}
	return etcd.Member{}, false
}
