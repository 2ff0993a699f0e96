// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// propose returns the restore for a request, or why there can be none.
func propose(s state, request restore.Request) (proposal restore.Proposal, refusal string) {
	if problem := obstacle(s.Snapshot); problem != "" {
		return proposal, problem
	}
	for _, name := range request.Fenced {
		if !slices.ContainsFunc(s.Machines, func(machine *clusterv1.Machine) bool { return isNamed(machine, name) }) && !s.deletes(name) {
			return proposal, fmt.Sprintf("the cluster has no Machine or Node %.100q; correct --fenced", name)
		}
	}
	proposal = assignRoles(s, request)
	addWorkers(s, request, &proposal)
	addDisks(s, request, &proposal)
	for _, name := range proposal.Unfenced {
		if member := s.Members[name]; member.Alive && !proposal.Manual {
			return proposal, fmt.Sprintf("Machine %s may have the newest data: %s; remove the cause, and repeat the command. "+
				"To give its data up, switch it off first", name, member.Problem)
		}
	}
	for _, machine := range s.controlPlanes {
		if hooks := foreignHooks(machine); hooks != "" && machine.Name != proposal.Target {
			proposal.Notes = append(proposal.Notes, hooks)
		}
	}
	if undo := machineToUndo(s); request.Snapshot == "" && slices.Contains(proposal.Survivors, undo) {
		proposal.Undo = undo
		proposal.Notes = append(proposal.Notes, "The unfinished restore of a snapshot is undone: the data is that from before it.")
	}
	if s.lost != nil && request.Snapshot == "" {
		proposal.Notes = append(proposal.Notes, "The record of the last restore is lost. If that restore has installed a snapshot, the snapshot's data stays.")
	}
	switch {
	case s.Workload.OK() && request.Snapshot == "" && !restore.InProgress(s.Cluster):
		return proposal, "its API answers, so etcd has a quorum; to return to an earlier state, use slipway snapshot restore"
	case s.Workload.OK() && len(proposal.Survivors)+len(proposal.Unfenced) == 0:
		return proposal, "its API answers, so a member of etcd still runs; stop all of them first"
	case needsSnapshot(proposal, request) && !s.Source.OK() && request.Snapshot == "":
		return proposal, "no machine with etcd's data answers, and no snapshot can be used: " + s.Source.Err
	case needsSnapshot(proposal, request) && !s.Source.OK():
		return proposal, s.Source.Err
	case needsSnapshot(proposal, request):
		proposal.Snapshot = new(s.Source.Value)
		proposal.Snapshot.Nodes = nil
		proposal.Notes = append(proposal.Notes, changesSince(s, s.Source.Value, proposal.Workers)...)
	case !proposal.Manual && s.running == nil && quorumProblem(s) == "" && updateNotes(s, proposal) == nil:
		proposal.Notes = append(proposal.Notes, "etcd runs on most Machines. If only the network, the endpoint or the API servers fail, a recovery does not help.")
	}
	limits, refusal := endpointLimits(s, proposal)
	notes, held := lostVolumes(s, proposal)
	proposal.Notes = slices.Concat(proposal.Notes, updateNotes(s, proposal), limits, notes)
	return proposal, cmp.Or(refusal, undoRefusal(s, proposal), held)
}

// lostVolumes asks for consent before the first member is fenced. Claims cannot be deleted without an API, so that is left to the user.
func lostVolumes(s state, proposal restore.Proposal) (notes []string, refusal string) {
	replaced := slices.DeleteFunc(slices.Clone(s.controlPlanes), func(machine *clusterv1.Machine) bool {
		return machine.Name == proposal.Target || isHostDeleted(machine) || slices.Contains(proposal.Disks, machine.Name)
	})
	for _, machine := range replaced {
		if warning := volumes.LossWarning(machine); warning != "" {
			notes = append(notes, warning+". After the restore, delete these claims and their Pods, which would stay Pending.")
		}
	}
	for _, machine := range s.Machines {
		moved := slices.DeleteFunc(volumes.Guarded(machine), func(v volumes.Volume) bool {
			return proposal.Snapshot == nil || slices.Contains(proposal.Disks, machine.Name) || !v.Switched.After(proposal.Snapshot.Time)
		})
		if len(moved) > 0 {
			notes = append(notes, fmt.Sprintf("The snapshot has old folders for %s. Their data on Machine %s will be neither used nor guarded: "+
				"save it with slipway volume backup before, and restore it afterwards.", volumes.Names(moved), machine.Name))
		}
	}
	if held := volumes.Message(volumes.CopyData, replaced...); held != "" {
		refusal = "the restore replaces Machines of the control plane, and " + held
	}
	return notes, refusal
}

// machineToUndo returns the survivor with a snapshot that has not come into use. Its raised revision would beat the newer data of all.
func machineToUndo(s state) string {
	switch r := s.running; {
	case r == nil || s.Workload.OK():
		return ""
	case r.Snapshot != nil && r.Step != restore.Registering && slices.Contains(r.Survivors, r.Target) && s.Members[r.Target].InstalledBy == r.ID:
		return r.Target
	case r.Step == restore.Fencing:
		return r.Undo
	default:
		return ""
	}
}

func needsSnapshot(proposal restore.Proposal, request restore.Request) bool {
	return request.Snapshot != "" || len(proposal.Survivors) == 0 && !proposal.Manual
}

func assignRoles(s state, request restore.Request) restore.Proposal {
	proposal := restore.Proposal{Manual: request.Manual || slices.ContainsFunc(s.controlPlanes, func(machine *clusterv1.Machine) bool {
		return s.Members[machine.Name].State == restore.Unsupported
	})}
	var target *clusterv1.Machine
	for _, machine := range s.controlPlanes {
		member := s.Members[machine.Name]
		if member.HasData() && !proposal.Manual {
			proposal.Survivors = append(proposal.Survivors, machine.Name)
			if isBetterTarget(machine, target) && !s.NeedsNewMachine {
				target, proposal.Target = machine, machine.Name
			}
			continue
		}
		proposal.Lost = append(proposal.Lost, machine.Name)
		if member.State == restore.Running || mayRunEtcd(machine, member) && !isFenced(s, request, machine) {
			proposal.Unfenced = append(proposal.Unfenced, machine.Name)
		}
		if member.Problem != "" {
			proposal.Notes = append(proposal.Notes, fmt.Sprintf("Machine %s does not answer: %s", machine.Name, member.Problem))
		}
	}
	return proposal
}

// mayRunEtcd reports whether nothing proves that a machine has no member. One that does not answer may belong to the living majority.
func mayRunEtcd(machine *clusterv1.Machine, member restore.Member) bool {
	return member.State != restore.Gone && member.State != restore.Empty && ptr.Deref(machine.Spec.Bootstrap.DataSecretName, "") != ""
}

// isBetterTarget prefers the newest version, whose etcd can read the data of all others. A Machine must have completed its join.
func isBetterTarget(machine, best *clusterv1.Machine) bool {
	switch {
	case machines.Deleting(machine) || !machine.Status.NodeRef.IsDefined() || !isProvisioned(machine):
		return false
	case best == nil:
		return true
	case machine.Spec.Version != best.Spec.Version:
		return machines.LowestVersion([]string{machine.Spec.Version, best.Spec.Version}) == best.Spec.Version
	case mayBeBroken(best) != mayBeBroken(machine):
		return mayBeBroken(best)
	default:
		return volumes.Weight(machine) > volumes.Weight(best)
	}
}

// mayBeBroken includes a running update in place, which the fence stops without a rollback.
func mayBeBroken(machine *clusterv1.Machine) bool {
	update := inplace.RecordOf(machine)
	return machines.RemediationRequested(machine) || update.Restarts() || update.Damaged || update.Step == inplace.Unknown || hostcare.RecordOf(machine).MayBeOff()
}

func changesSince(s state, source restore.Snapshot, lost []string) []string {
	var notes, younger []string
	gone := slices.Clone(source.Nodes)
	for _, machine := range s.Machines {
		node := machine.Status.NodeRef.Name
		if at := slices.Index(gone, node); at >= 0 {
			gone = slices.Delete(gone, at, at+1)
		} else if node != "" && !slices.Contains(s.controlPlanes, machine) && !slices.Contains(lost, machine.Name) {
			younger = append(younger, node)
		}
	}
	if len(younger) > 0 {
		notes = append(notes, "These workers are younger than the snapshot. They register again, and lose their Pods: "+plan.JoinFirst(younger, 10, ", "))
	}
	if len(gone) > 0 {
		notes = append(notes, "These Nodes of the snapshot have no Machine. If they had one, they are removed: "+plan.JoinFirst(gone, 10, ", "))
	}
	if version := s.ControlPlane.Spec.Version; source.KubernetesVersion != version {
		notes = append(notes, fmt.Sprintf("The snapshot is from Kubernetes %s. The spec stays at %s.", source.KubernetesVersion, version))
	}
	return notes
}
