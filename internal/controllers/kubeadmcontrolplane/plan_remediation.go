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
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

// remediationRefusal explains why a failed Machine is not replaced, or not yet.
type remediationRefusal struct {
	reason, message string
	fact            facts.Name
}

func deferRemediation(format string, values ...any) *remediationRefusal {
	return &remediationRefusal{reason: clusterv1.RemediationDeferredReason, message: fmt.Sprintf(format, values...)}
}

func cannotRemediate(format string, values ...any) *remediationRefusal {
	return &remediationRefusal{reason: clusterv1.CannotBeRemediatedReason, message: fmt.Sprintf(format, values...)}
}

// remediationCheck returns nil when it has no objection to the replacement of a Machine.
type remediationCheck func(*state, *machineState) *remediationRefusal

// remediationChecks are made in this order, and the first refusal counts. Only the first ones apply to a control plane that
// was never initialized, because it has no data to lose.
var remediationChecks = []remediationCheck{
	checkNoneInProgress, checkRetriesLeft, checkRetryPeriod,
	checkNoneInCare, checkNoRebuild,
	checkJoinNotHeld, checkNotOnlyMachine, checkNoneJoining, checkNoneDeleting, checkReachable, checkQuorum, checkOtherHealthy, checkVolumes, checkReplaceable,
}

const checksBeforeInitialized = 3

func checkRemediation(s *state, machine *machineState) *remediationRefusal {
	checks := remediationChecks
	if s.holdsNoData {
		checks = checks[:checksBeforeInitialized]
	}
	for _, check := range checks {
		if refusal := check(s, machine); refusal != nil {
			return refusal
		}
	}
	return nil
}

func checkNoneInProgress(s *state, machine *machineState) *remediationRefusal {
	if record := remediationInProgress(s.ControlPlane); record != nil && record.Machine != machine.Name {
		return deferRemediation("Machine %s is being replaced, and the new Machine is not created yet", record.Machine)
	}
	return nil
}

func checkRetriesLeft(s *state, machine *machineState) *remediationRefusal {
	limit, previous := s.ControlPlane.Spec.Remediation.MaxRetry, previousAttempt(s, machine)
	if limit == nil || previous == nil || previous.RetryCount < *limit {
		return nil
	}
	return cannotRemediate("it replaced Machine %s as retry %d, and spec.remediation.maxRetry is %d: find out why these Machines fail, then raise maxRetry or delete the Machine",
		previous.Machine, previous.RetryCount, *limit)
}

func checkRetryPeriod(s *state, machine *machineState) *remediationRefusal {
	if due := retryNotBefore(s, machine); due.After(s.Now) {
		return deferRemediation("it replaced Machine %s and is not replaced before %s, because of spec.remediation.retryPeriodSeconds",
			previousAttempt(s, machine).Machine, due.UTC().Format(time.RFC3339))
	}
	return nil
}

func checkNoRebuild(s *state, _ *machineState) *remediationRefusal {
	if hold := holdForRebuild(s); hold != nil {
		return deferRemediation("%s", hold.Outcome.Message)
	}
	return nil
}

// checkJoinNotHeld refuses Machines without a Node that are not at fault: the control plane holds their join.
func checkJoinNotHeld(_ *state, machine *machineState) *remediationRefusal {
	if machine.joinHeld {
		return deferRemediation("it is queued to join, because control-plane Machines join one at a time")
	}
	return nil
}

func checkNotOnlyMachine(s *state, _ *machineState) *remediationRefusal {
	if len(s.all) < 2 {
		return cannotRemediate("it is the only Machine of the control plane and holds all data of the cluster: repair its host, or set spec.replicas to 3 while it works")
	}
	return nil
}

// checkNoneJoining lets a join finish before etcd loses a vote. A Machine without a vote may go first, because etcd may
// refuse the joining member while a voter is down.
func checkNoneJoining(s *state, machine *machineState) *remediationRefusal {
	for _, other := range sortedByAge(pendingJoins(s)) {
		if other != machine && !leavesVotersUnchanged(s, machine) {
			return deferRemediation("Machine %s has to join first", other.Name)
		}
	}
	return nil
}

func checkNoneDeleting(s *state, machine *machineState) *remediationRefusal {
	for _, other := range sortedByAge(s.all) {
		if other != machine && other.deleting && !leavesVotersUnchanged(s, machine) {
			return deferRemediation("the deletion of Machine %s has to finish first", other.Name)
		}
	}
	return nil
}

// leavesVotersUnchanged reports whether the removal of a Machine costs etcd no vote.
func leavesVotersUnchanged(s *state, machine *machineState) bool {
	return s.stackedEtcd && s.unreachable == "" && !machine.hasVote
}

func checkReachable(s *state, _ *machineState) *remediationRefusal {
	if s.unreachable != "" {
		return deferRemediation("%s", s.unreachable)
	}
	return nil
}

// checkQuorum counts the members as they are now: without a dead member, as many healthy ones remain among fewer.
func checkQuorum(s *state, machine *machineState) *remediationRefusal {
	if !s.stackedEtcd || machine.member == nil {
		return nil
	}
	if left := s.Etcd.Value.Without(machine.member.ID); !left.HasQuorum() {
		return deferRemediation("etcd would lose its quorum without it: there would be %s", left)
	}
	return nil
}

// checkOtherHealthy also counts a Machine that is being deleted, because it stays while it is needed.
func checkOtherHealthy(s *state, machine *machineState) *remediationRefusal {
	if !slices.ContainsFunc(s.all, func(other *machineState) bool { return other != machine && other.healthy }) {
		return deferRemediation("no other Machine of the control plane is healthy")
	}
	return nil
}

// checkReplaceable is last, because its refusal reserves a spare Host. A surplus Machine needs no successor.
func checkReplaceable(s *state, machine *machineState) *remediationRefusal {
	if message, waits := repair.Waits(machine.Machine); waits && len(s.active) <= s.replicas {
		return &remediationRefusal{reason: repair.WaitingReason, message: message}
	}
	return nil
}

// failedMachines returns the active Machines that failed their health check, sorted by remediation priority.
func failedMachines(s *state) []*machineState {
	list := sortedByAge(slices.DeleteFunc(slices.Clone(s.active), func(machine *machineState) bool { return !machine.remediationRequested() }))
	slices.SortStableFunc(list, func(a, b *machineState) int { return cmp.Compare(remediationPriority(s, a), remediationPriority(s, b)) })
	return list
}

// remediationPriority is lower for a Machine that is replaced earlier: a user asked for it, it has no Node, etcd fails on it,
// another component fails, or its Node lacks the labels and taints of kubeadm.
func remediationPriority(s *state, machine *machineState) int {
	_, requested := machine.Annotations[clusterv1.RemediateMachineAnnotation]
	switch {
	case requested:
		return 0
	case !machine.Status.NodeRef.IsDefined():
		return 1
	case slices.Contains(machine.unhealthy, controlplanev1.EtcdPodHealthyCondition), slices.Contains(machine.unhealthy, controlplanev1.EtcdMemberHealthyCondition):
		return 2
	case len(machine.unhealthy) > 0:
		return 3
	case nodeLabelsAndTaintsCondition(s, machine).Status != metav1.ConditionTrue:
		return 4
	default:
		return 5
	}
}

// remediationDecision is the decision about one failed Machine. The one without a refusal is replaced now.
type remediationDecision struct {
	machine *machineState
	refusal *remediationRefusal
}

// decideRemediations replaces one Machine at a time: the first without a refusal.
func decideRemediations(s *state) []remediationDecision {
	var list []remediationDecision
	var chosen *machineState
	for _, machine := range failedMachines(s) {
		refusal := checkRemediation(s, machine)
		switch {
		case refusal == nil && chosen != nil:
			refusal = deferRemediation("Machine %s is replaced first", chosen.Name)
		case refusal == nil:
			chosen = machine
		}
		list = append(list, remediationDecision{machine, refusal})
	}
	return list
}

// remediate replaces a failed Machine. It records the remediation first and then deletes the Machine; later plans create the
// replacement. For failed Machines that stay it returns the refusal.
func remediate(s *state) *plan.Decision {
	if done := clearRemediationRecord(s); done != nil {
		return done
	}
	if at := slices.IndexFunc(s.remediations, func(decided remediationDecision) bool { return decided.refusal == nil }); at >= 0 {
		return new(replaceFailed(s, s.remediations[at].machine))
	}
	var refusals []plan.Decision
	for _, decided := range s.remediations {
		refusals = append(refusals, explainRefusal(s, decided))
	}
	return choose(s, refusals)
}

func replaceFailed(s *state, machine *machineState) plan.Decision {
	remove := plan.Delete{
		Ref: plan.RefTo(machineKind, machine), Takes: losses.OfMachine(s.Cluster, machine.Machine),
		Reason: "its health check failed: " + healthCheckMessage(machine),
	}
	if remediationInProgress(s.ControlPlane) != nil {
		return plan.Act(clusterv1.RemediatingReason, "", remove)
	}
	record := remediationRecord{Machine: machine.Name, Timestamp: metav1.NewTime(s.Now.UTC().Truncate(time.Second))}
	if previous := previousAttempt(s, machine); previous != nil {
		record.RetryCount = previous.RetryCount + 1
	}
	intent := plan.IntentFor(kind, s.ControlPlane)
	intent.SetAnnotations(map[string]string{controlplanev1.RemediationInProgressAnnotation: record.json()})
	return plan.Act(clusterv1.RemediatingReason, "", plan.Apply{Object: intent, Aspect: "remediation", Reason: "it records the remediation for the new Machine"}, remove)
}

func explainRefusal(s *state, decided remediationDecision) plan.Decision {
	message := fmt.Sprintf("Machine %s failed its health check (%s) and is not replaced: %s", decided.machine.Name, healthCheckMessage(decided.machine), decided.refusal.message)
	if decided.refusal.reason == clusterv1.CannotBeRemediatedReason {
		return plan.Block(decided.refusal.reason, message).For(machineKind.Kind, decided.machine.Name).With(decided.refusal.fact)
	}
	return plan.Wait(decided.refusal.reason, message).RecheckAt(retryNotBefore(s, decided.machine))
}

func healthCheckMessage(machine *machineState) string {
	if machine.givenUp {
		return "its update in place failed: " + machine.update.Problem
	}
	condition := conditions.Find(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition)
	return cmp.Or(condition.Message, condition.Reason)
}

// clearRemediationRecord removes the record of a remediation that is complete or no longer needed.
func clearRemediationRecord(s *state) *plan.Decision {
	if _, exists := s.ControlPlane.Annotations[controlplanev1.RemediationInProgressAnnotation]; !exists {
		return nil
	}
	record := remediationInProgress(s.ControlPlane)
	var reason string
	switch {
	case record == nil:
		reason = "it is invalid"
	case slices.ContainsFunc(s.all, func(machine *machineState) bool {
		replacement := replacementFor(machine)
		return replacement != nil && replacement.Machine == record.Machine
	}):
		reason = "the new Machine exists"
	case slices.ContainsFunc(s.active, func(machine *machineState) bool {
		return machine.Name == record.Machine && !machine.remediationRequested()
	}):
		reason = "the Machine is healthy again"
	case len(s.active) >= s.replicas && !slices.Contains(machines.Names(s.Machines), record.Machine):
		reason = "no new Machine is needed"
	default:
		return nil
	}
	return new(plan.Act(clusterv1.RemediatingReason, "", plan.RemoveAnnotation(kind, s.ControlPlane, controlplanev1.RemediationInProgressAnnotation, reason)))
}

// ownerRemediatedCondition reports the remediation of a failed Machine; nil for any other.
func ownerRemediatedCondition(s *state, machine *machineState) *metav1.Condition {
	const condition = clusterv1.OwnerRemediatedCondition
	if !machine.remediationRequested() {
		return nil
	}
	for _, decided := range s.remediations {
		if decided.machine == machine && decided.refusal != nil {
			return new(conditions.False(condition, decided.refusal.reason, decided.refusal.message))
		}
	}
	return new(conditions.False(condition, clusterv1.MachineDeletingReason, "the Machine is being deleted, and a new one replaces it"))
}
