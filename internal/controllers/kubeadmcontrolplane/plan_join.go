// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// releaseNextJoin allows the oldest Machine with a held join to join, if the control plane can take one more member.
func releaseNextJoin(s *state) *plan.Decision {
	held := sortedByAge(slices.DeleteFunc(slices.Clone(s.active), func(machine *machineState) bool { return !machine.joinHeld || machine.Config == nil }))
	if len(held) == 0 {
		return nil
	}
	machine := held[0]
	if problems := joinBlockers(s); len(problems) > 0 {
		return waitFor(s, "Machines join one by one, and Machine %s is next but has to wait: %s", machine.Name, firstReasons(problems))
	}
	if decision := updateClusterConfiguration(s.asRunning()); decision != nil {
		return decision
	}
	return new(plan.Act(progressReason(s), fmt.Sprintf("Machine %s joins", machine.Name),
		plan.RemoveAnnotation(configKind, machine.Config, bootstrapv1.HoldJoinAnnotation, "it is next to join")))
}

// joinBlockers returns the reasons why no Machine may join now. If etcd would refuse the member, kubeadm would give up and
// the host would be lost. Otherwise all Machines have to be healthy or await their first probes, or at least one has to be
// healthy while a failed Machine is being replaced.
func joinBlockers(s *state) []string {
	if s.unreachable != "" {
		return []string{s.unreachable}
	}
	var problems []string
	for _, machine := range sortedByAge(s.joining) {
		if !machine.failedToJoin {
			problems = append(problems, fmt.Sprintf("Machine %s (%s)", machine.Name, strings.Join(machine.unhealthy, ", ")))
		}
	}
	for _, machine := range sortedByAge(s.all) {
		// A Machine that waits for this join must not block it, nor one whose Pods may wait for it.
		if machine.deleting && !machine.noMember && neededReason(s, machine) == "" && !drainTakesLong(s, machine) {
			problems = append(problems, fmt.Sprintf("Machine %s is being deleted and still has an etcd member", machine.Name))
		}
	}
	if s.stackedEtcd {
		for _, member := range s.Etcd.Value.Members {
			if member.Learner || !member.Started() {
				problems = append(problems, fmt.Sprintf("etcd member %s: %s", member, s.Etcd.Value.Problem(member)))
			}
		}
		if refusal := s.Etcd.Value.AddMemberRefusal(); refusal != "" {
			problems = append(problems, refusal)
		}
	}
	if !anyHealthy(s.all) {
		problems = append(problems, "no Machine of the control plane is healthy")
	}
	if len(problems) > 0 || s.remediating {
		return problems
	}
	for _, machine := range sortedByAge(s.active) {
		if len(machine.unhealthy) > 0 && !machine.joinHeld && !machine.failedToJoin && !awaitsFirstProbes(s, machine) {
			problems = append(problems, fmt.Sprintf("Machine %s (%s)", machine.Name, strings.Join(machine.unhealthy, ", ")))
		}
	}
	return append(problems, memberProblems(s)...)
}

// awaitsFirstProbes reports whether a Machine has completed its join, and its containers that are not ready run for the first
// time and have not passed their startup probe yet. The kubelet tries that probe only every ten seconds. Until then the answer of
// its etcd member shows that the host runs.
func awaitsFirstProbes(s *state, machine *machineState) bool {
	if machine.mayStillJoin || !machine.hasVote {
		return false
	}
	return !slices.ContainsFunc(components(s.ControlPlane), func(part component) bool {
		pod := s.Workload.Value.Pods[podName(part, machine.Machine)]
		return slices.Contains(machine.unhealthy, part.condition) && !isInFirstStartup(pod)
	})
}

func isInFirstStartup(pod *corev1.PodStatus) bool {
	return pod != nil && len(pod.ContainerStatuses) > 0 && !slices.ContainsFunc(pod.ContainerStatuses, func(container corev1.ContainerStatus) bool {
		return container.State.Running == nil || container.RestartCount > 0 || ptr.Deref(container.Started, true)
	})
}

// drainGracePeriod is how long a join waits for the drain of a Machine that is being deleted.
const drainGracePeriod = time.Minute

// drainTakesLong reports whether a drain has lasted longer than the grace period. The disruption budgets of its Pods may
// wait for the next Machine, so that one may join first. The same goes for local volumes, whose data may have to be copied there.
func drainTakesLong(s *state, machine *machineState) bool {
	status, condition := machine.Status.Deletion, conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
	if condition != nil && (condition.Reason == volumes.AtRiskReason || condition.Reason == volumes.MovingReason) {
		return machine.hasVote && volumes.Held(machine.Machine)
	}
	return machine.hasVote && condition != nil && condition.Reason == clusterv1.DrainingNodeReason &&
		status != nil && !status.NodeDrainStartTime.IsZero() && s.Now.Sub(status.NodeDrainStartTime.Time) >= drainGracePeriod
}

// waitForMachines waits until all deleted Machines are gone and all others have joined.
func waitForMachines(s *state) *plan.Decision {
	if deleting := len(s.all) - len(s.active); deleting > 0 {
		return waitFor(s, "waiting for the deletion of %s", plan.Pluralize(deleting, "Machine", "Machines"))
	}
	if len(s.joining) == 0 || s.unreachable != "" {
		return nil
	}
	for _, machine := range sortedByAge(s.joining) {
		if machine.failedToJoin {
			awaitsHost := repair.OnHost(machine.Machine) && !hasHost(machine.Machine)
			awaitsBootstrap := machine.Infrastructure != nil && !machine.Infrastructure.BootstrapEnded
			if awaitsHost && awaitsBootstrap {
				return waitFor(s, "Machine %s waits for a Host and its installation", machine.Name)
			}
			return new(plan.Block("JoinFailed", fmt.Sprintf("Machine %s did not join: %s; correct the spec of KubeadmControlPlane %s, or delete the Machine, and a new one is created",
				machine.Name, joinFailure(machine), s.ControlPlane.Name)).RecheckAt(nextRecheck(s)))
		}
	}
	return waitFor(s, "waiting for %s to join", joinNames(s.joining))
}

// rolloutPending reports whether Machines are missing, outdated or waiting to join, or cannot be observed.
func rolloutPending(s *state) bool {
	return len(s.all) != s.replicas || len(s.outdated)+len(s.staying) > 0 || s.unreachable != "" ||
		slices.ContainsFunc(s.all, func(machine *machineState) bool { return machine.joinHeld })
}

// joinFailure returns the provider's message about the failed join of a host.
func joinFailure(machine *machineState) string {
	if machine.Infrastructure != nil && machine.Infrastructure.BootstrapFailure != "" {
		return machine.Infrastructure.BootstrapFailure
	}
	return "kubeadm has ended, and the host has no etcd member"
}
