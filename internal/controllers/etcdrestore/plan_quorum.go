// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// watchQuorum reports a lost quorum, and begins a restore if a policy allows that.
func watchQuorum(s state) plan.Decision {
	if !isUnreachable(s.Cluster) || obstacle(s.Snapshot) != "" || quorumProblem(s) == "" {
		return plan.Converge("NoRestoreNeeded")
	}
	message := quorumProblem(s) + "; unless enough of them can return, run slipway recover cluster " + s.Cluster.Name
	if !s.Unattended || !isLossProven(s) {
		return plan.Block(clusterv1.QuorumLostReason, message)
	}
	proposal, refusal := propose(s, restore.Request{})
	if refusal == "" && proposal.Snapshot != nil && len(proposal.Snapshot.Header) > 0 {
		refusal = "the policy has no key to decrypt the snapshot"
	}
	if refusal != "" {
		return plan.Block(clusterv1.QuorumLostReason, message+"; it cannot start unattended: "+refusal)
	}
	decided := begin(s, proposal, "")
	decided.Outcome.Reason, decided.Outcome.Message = clusterv1.QuorumLostReason, message
	return decided
}

// voters estimates the membership, which nothing can read without a quorum.
func voters(s state) []*clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(s.controlPlanes), func(machine *clusterv1.Machine) bool {
		joined := machine.Status.NodeRef.IsDefined() || s.Members[machine.Name].HasData()
		return !joined || machines.Deleting(machine) && !machines.HasControlPlaneHook(machine)
	})
}

var memberProblems = map[restore.State]string{
	restore.Stopped: "does not run etcd", restore.Empty: "has lost etcd's data", restore.Gone: "is gone", restore.Silent: "does not answer",
}

// quorumProblem is empty while most members may run. A Machine that has not completed its join may be a voter or a learner.
func quorumProblem(s state) string {
	joined := slices.DeleteFunc(voters(s), func(machine *clusterv1.Machine) bool {
		return !machine.Status.NodeRef.IsDefined() || !isProvisioned(machine)
	})
	return cmp.Or(quorumProblemOf(s, voters(s)), quorumProblemOf(s, joined))
}

// quorumProblemOf leaves a member that an update in place has stopped to that update or its correction, which lose no write.
func quorumProblemOf(s state, all []*clusterv1.Machine) string {
	var down []string
	broken := 0
	for _, machine := range all {
		problem := memberProblems[s.Members[machine.Name].State]
		if s.Members[machine.Name].State == restore.Unsupported &&
			conditions.HasStatus(machine.Status.Conditions, clusterv1.InfrastructureReadyCondition, metav1.ConditionFalse) {
			problem = "is not ready at its provider"
		}
		if care := hostcare.RecordOf(machine); care.Outage && care.MayBeOff() {
			continue // a user has accepted that it stops
		}
		if s.Members[machine.Name].State == restore.Stopped && !machines.Deleting(machine) {
			update := inplace.RecordOf(machine)
			if precedence.Running(nil, machine) != 0 && update.Active() {
				continue
			} else if update.Damaged {
				broken++
			}
		}
		if problem != "" {
			down = append(down, fmt.Sprintf("Machine %s %s", machine.Name, problem))
		}
	}
	switch needed := etcd.Quorum(len(all)); {
	case len(s.controlPlanes) == 0:
		return "the control plane has no Machine left"
	case len(down) == broken || len(all)-len(down) >= needed:
		return ""
	default:
		return fmt.Sprintf("etcd needs %d of %s: %s", needed, plan.Pluralize(len(all), "member", "members"), plan.JoinFirst(down, 5, ", "))
	}
}

// isLossProven reports whether the quorum cannot return, and every other machine can be fenced.
func isLossProven(s state) bool {
	all := voters(s)
	left := slices.DeleteFunc(slices.Clone(all), func(machine *clusterv1.Machine) bool {
		return s.Members[machine.Name].State == restore.Gone && !s.Members[machine.Name].Reinstalled // the user may still be adding hosts
	})
	roles := assignRoles(s, restore.Request{})
	return len(all) > 0 && len(left) < etcd.Quorum(len(all)) && len(roles.Unfenced) == 0 && !roles.Manual
}
