// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// keepingDisks is the rule for all advice: until a disk is known to be gone, the ways to keep it precede each command that gives it up.
// It needs no report of a controller, because those come a minute late, and not at all during a pause.
func (a Advisor) keepingDisks(cause diagnosis.Problem, steps []Suggestion) []Suggestion {
	steps = a.withNewAddresses(cause, steps)
	// For missing or new volumes, the machine has answered, and the restore saves the folder that it replaces.
	if !slices.ContainsFunc(steps, Suggestion.losesData) || cause.Condition.Type == storagev1.VolumesAvailableCondition {
		return steps
	}
	steps = insertBefore(steps, Suggestion.losesData, a.waysToHosts(cause, beforeLoss(steps)))
	if slices.ContainsFunc(beforeLoss(steps), Suggestion.changes) {
		return steps
	}
	return insertBefore(steps, Suggestion.losesData, a.lastMoves(cause, steps))
}

// waysToHosts is for the servers that may be cut off although their last inspection has passed.
func (a Advisor) waysToHosts(cause diagnosis.Problem, offered []Suggestion) []Suggestion {
	var checks, ways []Suggestion
	names := a.hostsBehind(cause, true)
	for i := range a.Tree.Machines {
		machine := &a.Tree.Machines[i]
		name := a.Tree.HostOf(machine.Name)
		if !slices.Contains(names, name) || !a.mayBeCutOff(machine) || len(ways) >= 2*maxOffered {
			continue
		}
		host := a.host(machine.Namespace, name)
		if !isInUse(host) || hosts.Reinstalled(host) || isSilent(host) {
			continue
		}
		if check := (Suggestion{Text: inventory.Command("check", host), Command: true}); !slices.Contains(offered, check) {
			checks = append(checks, check)
		}
		if !slices.ContainsFunc([]hostsv1.FindingCause{hostsv1.CauseJumpHostFails, hosts.CauseAddressLost, hosts.CauseAddressChanging},
			func(known hostsv1.FindingCause) bool { return hosts.HasCause(host, known) }) {
			ways = append(ways, newAddress(host)...)
		}
	}
	if len(checks) == 0 {
		return ways
	}
	return slices.Concat([]Suggestion{advice("the disks may be intact; before you give up data, check the hosts, and ask again:")}, checks, ways)
}

// mayBeCutOff trusts a Node's last report only while the controllers follow its cluster.
func (a Advisor) mayBeCutOff(machine *clusterv1.Machine) bool {
	if !machine.Status.NodeRef.IsDefined() {
		return false
	}
	if cluster := a.Tree.Cluster; cluster != nil {
		paused, _ := lifecycle.Paused(cluster, machine)
		if paused || conditions.HasStatus(cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition, metav1.ConditionFalse) ||
			conditions.HasStatus(cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition, metav1.ConditionTrue) {
			return true
		}
	}
	return !conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue) &&
		volumes.NotesOf(machine).Disk != volumes.DiskReadable
}

// lastMoves leaves the target to the user, because the other advice has a move whenever a Machine is known to fit.
func (a Advisor) lastMoves(cause diagnosis.Problem, steps []Suggestion) (moves []Suggestion) {
	subject := cmp.Or(diagnosis.FailedMachine(a.Tree, cause), diagnosis.HeldMachine(a.Tree, cause))
	for i := range a.Tree.Machines {
		machine := &a.Tree.Machines[i]
		atStake := subject != nil && subject.Name == machine.Name || slices.Contains(steps, discard(machine)) ||
			slices.Contains(steps, deleteMachine(machine.Namespace, machine.Name))
		if !atStake || !a.mayCopyFrom(machine) {
			continue
		}
		for _, volume := range volumes.Guarded(machine) {
			if volume.InUse() && len(moves) < maxOffered {
				command := volumetasks.Command("move", machine.Namespace, machine.Spec.ClusterName, volume.Claim)
				moves = append(moves, Suggestion{Text: command + " --to NAME", Command: true})
			}
		}
	}
	if len(moves) == 0 {
		return nil
	}
	return append([]Suggestion{advice("to keep the data, choose or add a Machine NAME that accepts its Pods, and move it there:")}, moves...)
}

func (a Advisor) mayCopyFrom(machine *clusterv1.Machine) bool {
	infra := a.Tree.InfraMachines[machine.Name]
	if infra == nil || !volumetasks.HasAgent(machine) || volumes.NotesOf(machine).Disk == volumes.DiskSilent {
		return false
	}
	if name := a.Tree.HostOf(machine.Name); name != "" {
		host := a.host(machine.Namespace, name)
		return !hosts.Reinstalled(host) && !hosts.Unreachable(host)
	}
	return !diagnosis.ContainerDeleted(clustertree.Of(infra))
}

func (s Suggestion) changes() bool { return s.Command && EffectOf(s.Text) != Looks }

// beforeLoss returns the steps up to the introduction of the first command that loses data.
func beforeLoss(steps []Suggestion) []Suggestion {
	if at := slices.IndexFunc(steps, Suggestion.losesData); at >= 0 {
		return withoutIntroduction(steps[:at])
	}
	return steps
}

// insertBefore puts offers before the introduction of the first step that matches, or at the end.
func insertBefore(steps []Suggestion, matches func(Suggestion) bool, offers []Suggestion) []Suggestion {
	if at := slices.IndexFunc(steps, matches); at >= 0 {
		return slices.Insert(steps, len(withoutIntroduction(steps[:at])), offers...)
	}
	return append(steps, offers...)
}
