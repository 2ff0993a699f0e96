// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// maxClaimBytes leaves most of the room for a Cluster's annotations to others.
const maxClaimBytes = 64 << 10

// isTotalLoss reports whether workers may be replaced too. Beside a surviving control plane they are left to their health checks.
func isTotalLoss(proposal restore.Proposal, request restore.Request) bool {
	return request.Whole && !proposal.Manual && len(proposal.Survivors) == 0
}

func placedWorkers(s state) []*clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(s.Machines), func(machine *clusterv1.Machine) bool {
		return machine.Spec.ProviderID == "" || slices.Contains(s.controlPlanes, machine) || isHostDeleted(machine)
	})
}

// isNamed accepts the name of the Node, which a user knows without a further command.
func isNamed(machine *clusterv1.Machine, name string) bool {
	return name != "" && (name == machine.Name || name == machine.Status.NodeRef.Name)
}

func isFenced(s state, request restore.Request, machine *clusterv1.Machine) bool {
	return slices.ContainsFunc(request.Fenced, func(name string) bool { return isNamed(machine, name) }) || s.deletes(machine.Name)
}

// addWorkers replaces a worker that only does not answer if the user has switched it off, because its Pods may still write.
func addWorkers(s state, request restore.Request, proposal *restore.Proposal) {
	if !isTotalLoss(*proposal, request) {
		return
	}
	var staying []string
	for _, machine := range placedWorkers(s) {
		switch state := s.Members[machine.Name].State; {
		case state == restore.Gone, state == restore.Silent && isFenced(s, request, machine):
			proposal.Workers = append(proposal.Workers, machine.Name)
		case state == restore.Silent && request.Asks:
			proposal.Workers = append(proposal.Workers, machine.Name)
			proposal.Unfenced = append(proposal.Unfenced, machine.Name)
		case state == restore.Silent:
			staying = append(staying, machine.Name)
		}
	}
	if len(staying) > 0 {
		proposal.Notes = append(proposal.Notes, "These workers do not answer, and stay with their volumes. If they are lost too, add them to --fenced: "+
			strings.Join(staying, ","))
	}
}

// addDisks gives up no disk that answers: its data can be saved, and is newer than each backup.
func addDisks(s state, request restore.Request, proposal *restore.Proposal) {
	for _, machine := range s.Machines {
		state := s.Members[machine.Name].State
		unreachable := !s.Members[machine.Name].Alive && (state == restore.Gone || state == restore.Silent)
		givenUp := slices.Contains(proposal.Lost, machine.Name) || slices.Contains(proposal.Workers, machine.Name)
		if !request.Whole || proposal.Manual || !unreachable || !givenUp {
			continue
		}
		// After a total loss, the Machine may be from a backup that is older than its volumes.
		if isTotalLoss(*proposal, request) || volumes.HasData(machine) {
			proposal.Disks = append(proposal.Disks, machine.Name)
			if state == restore.Silent {
				proposal.Silent = append(proposal.Silent, machine.Name)
			}
		}
	}
}

// lostWorkers returns the lost workers that may still have a host.
func lostWorkers(s state) []*clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(s.Machines), func(machine *clusterv1.Machine) bool {
		return !slices.Contains(s.running.Workers, machine.Name) || isHostDeleted(machine)
	})
}

// giveUpDisks precedes the deletions, which would otherwise ask the user for a consent that deletes the claims.
func giveUpDisks(s state, list []*clusterv1.Machine) (actions []plan.Action) {
	for _, machine := range list {
		if slices.Contains(s.running.Disks, machine.Name) && machine.Annotations[volumes.ConsentAnnotation] != volumes.WholeDisk {
			actions = append(actions, annotate(machineKind, machine, "its volumes are lost, and their claims stay for the backups",
				map[string]string{volumes.ConsentAnnotation: volumes.WholeDisk}))
		}
	}
	return actions
}

// pendingVolumes continues with the volumes of a restore that a new one replaces. A finished one has named its claims, and the Machines
// that are younger than it have had data since.
func pendingVolumes(s state, record restore.Record) *restore.Volumes {
	var pending restore.Volumes
	if s.last != nil && s.last.Volumes != nil {
		pending = *s.last.Volumes
		if s.last.Step == restore.Done {
			pending.Since = 0
		}
	}
	if len(record.Disks) > 0 {
		pending.Since = cmp.Or(pending.Since, record.ID)
	}
	if pending.Since == 0 && len(pending.Claims) == 0 {
		return nil
	}
	return &pending
}

// strandedClaims takes the claims from the restored data, because the store also has the backups of deleted ones. A new Machine may have
// the host name of a lost one.
func strandedClaims(s state) *restore.Volumes {
	pending, workload := restore.Volumes{Since: s.running.Volumes.Since}, s.Workload.Value
	kept, fresh := map[string]bool{}, map[string]bool{}
	for _, machine := range s.Machines {
		if restoredBy, _ := strconv.ParseInt(machine.Annotations[clusterv1.RestoredEtcdAnnotation], 10, 64); pending.Since != 0 &&
			(restoredBy >= pending.Since || lifecycle.Created(machine).Unix() > pending.Since) {
			fresh[machine.Spec.ProviderID] = true
		} else if !isHostDeleted(machine) {
			kept[cmp.Or(volumes.RecordOf(machine).Host, machine.Status.NodeRef.Name)] = true
		}
	}
	for _, node := range workload.Nodes {
		if slices.Contains(workload.Alive, node.Name) { // also without a Machine
			kept[cmp.Or(node.Labels[corev1.LabelHostname], node.Name)] = !fresh[node.Spec.ProviderID]
		}
	}
	var all []string
	for host, claims := range workload.Claims {
		for _, claim := range claims {
			if !kept[host] || slices.Contains(s.running.Volumes.Claims, claim) {
				all = append(all, claim)
			}
		}
	}
	slices.Sort(all)
	size := 0
	for _, claim := range slices.Compact(all) {
		size += len(claim)
		if size > maxClaimBytes {
			pending.More++
		} else {
			pending.Claims = append(pending.Claims, claim)
		}
	}
	pending.More = max(pending.More, s.running.Volumes.More)
	return &pending
}
