// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// findMember finds the etcd member on a Machine's host: the member that answered on its Node, else the member with a
// matching name. kubeadm names a member after the host, as the kubelet names the Node. Before the Node is known, the host
// names from the infrastructure and the name of the Machine count, except names of other Machines' Nodes. Members without a
// match by name are found by address: one that has not started has no name yet, and a host may have been renamed after it
// joined.
func findMember(s Snapshot, machine *machineState) (etcd.Member, bool) {
	if machine.joinHeld {
		return etcd.Member{}, false
	}
	node, view, addresses := machine.Status.NodeRef.Name, s.Etcd.Value, ipAddresses(machine.Machine)
	names := []string{node}
	if !machine.Status.NodeRef.IsDefined() {
		names = append(addressesOf(machine.Machine, clusterv1.MachineHostName, clusterv1.MachineInternalDNS), machine.Name)
		names = slices.DeleteFunc(names, func(name string) bool { return isNodeOfMachine(s, name) })
	}
	for _, name := range names {
		if member, ok := view.MemberOnNode(name, addresses...); ok {
			return member, true
		}
	}
	if isLabelledControlPlane(s, node) {
		renamed := slices.IndexFunc(view.Members, func(member etcd.Member) bool {
			return member.Started() && member.HasPeerAddress(addresses...) && !isNodeOfMachine(s, view.NodeOf(member))
		})
		if renamed >= 0 {
			return view.Members[renamed], true
		}
	}
	return view.UnstartedMember(addresses...)
}

func isNodeOfMachine(s Snapshot, node string) bool {
	return slices.ContainsFunc(slices.Concat(s.Machines, s.Orphans), func(machine *clusterv1.Machine) bool { return machine.Status.NodeRef.Name == node })
}

// isLabelledControlPlane reports whether a Node has the label that kubeadm sets at the end of a join.
func isLabelledControlPlane(s Snapshot, node string) bool {
	_, labelled := s.Workload.Value.Nodes[node].Labels[controlPlaneRole]
	return labelled
}

func ipAddresses(machine *clusterv1.Machine) []string {
	return addressesOf(machine, clusterv1.MachineInternalIP, clusterv1.MachineExternalIP)
}

func addressesOf(machine *clusterv1.Machine, types ...clusterv1.MachineAddressType) []string {
	var found []string
	for _, address := range machine.Status.Addresses {
		if slices.Contains(types, address.Type) {
			found = append(found, address.Address)
		}
	}
	return found
}

func clusterKey(s Snapshot) types.NamespacedName {
	return types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
}

// reachableEtcdNodes returns the Nodes whose members answered and can carry out a change of the membership.
func reachableEtcdNodes(view etcd.View) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(view.Statuses)), func(node string) bool { return view.Statuses[node].Err != "" })
}

func removeMember(s *state, ref plan.Ref, member etcd.Member, reason string) plan.Action {
	others := slices.DeleteFunc(reachableEtcdNodes(s.Etcd.Value), func(node string) bool { return node == s.Etcd.Value.NodeOf(member) })
	return plan.Operate{System: etcd.System, Takes: plan.Nothing, Reason: reason, Operation: etcd.RemoveMember{
		Ref: ref, Cluster: clusterKey(s.Snapshot), Nodes: others, Member: member,
	}}
}

// holdForRebuild keeps the Machines and the members while one of these is rebuilt: it would count as stray, and its Machine as not joined.
func holdForRebuild(s *state) *plan.Decision {
	for _, machine := range s.active {
		if record := healing.RecordOf(machine); record.Rebuilding() {
			return new(plan.Wait("RebuildingEtcdMember", fmt.Sprintf("Machine %s: %s", machine.Name, record.Message())))
		}
	}
	return nil
}

// removeStrayMember removes an etcd member that belongs to no Machine: its Machine is gone, or it was added and never
// started. It does so while another Machine joins too, because etcd may refuse new members until then.
func removeStrayMember(s *state) *plan.Decision {
	if !s.stackedEtcd || s.unreachable != "" {
		return nil
	}
	for _, member := range s.Etcd.Value.Members {
		reason := strayReason(s, member)
		if reason == "" {
			continue
		}
		if left := s.Etcd.Value.Without(member.ID); !left.HasQuorum() {
			return new(plan.Wait("StrayMemberKept", fmt.Sprintf("etcd member %s has to be removed, because %s; it stays until more of the others are healthy: without it there would be %s", member, reason, left)))
		}
		return new(plan.Act("RemovingStrayMember", "", removeMember(s, plan.RefTo(kind, s.ControlPlane), member, reason)))
	}
	return nil
}

// strayReason explains why a member belongs to no Machine; empty when it belongs to one or may.
func strayReason(s *state, member etcd.Member) string {
	for _, machine := range slices.Concat(s.all, s.orphans) {
		belongs := machine.member != nil && machine.member.ID == member.ID && member.Started()
		if belongs || machine.mayStillJoin && mayBelongTo(s, machine, member) {
			return ""
		}
	}
	if !member.Started() {
		return "it has never started, and no joining Machine can own it"
	}
	if now := s.Etcd.Value.Statuses[member.Name]; now.Err == "" && now.ID != 0 && now.ID != member.ID {
		return fmt.Sprintf("another member, %x, runs on the Node with its name", now.ID)
	}
	if _, exists := s.Workload.Value.Nodes[member.Name]; exists {
		return ""
	}
	return "no Machine and no Node has its name"
}

// mayBelongTo reports whether a joining Machine may turn out to own a member: the member has an address of the Machine, or
// the Machine has no addresses yet. kubeadm may also choose an address that the provider does not list. So a member that has
// not started may belong to any joining Machine without a member, unless it has the address of another Machine.
func mayBelongTo(s *state, machine *machineState, member etcd.Member) bool {
	addresses := ipAddresses(machine.Machine)
	switch {
	case len(addresses) == 0, member.HasPeerAddress(addresses...):
		return true
	case member.Started(), machine.member != nil && machine.member.ID != member.ID:
		return false
	}
	return !slices.ContainsFunc(slices.Concat(s.all, s.orphans), func(other *machineState) bool {
		return other.UID != machine.UID && member.HasPeerAddress(ipAddresses(other.Machine)...)
	})
}

// memberProblems returns the reasons against a change of the membership of etcd. The problems of members that are about to
// be removed do not count.
func memberProblems(s *state, removed ...uint64) []string {
	if !s.stackedEtcd {
		return nil
	}
	var problems []string
	for _, member := range s.Etcd.Value.Members {
		if slices.Contains(removed, member.ID) {
			continue
		}
		if problem := s.Etcd.Value.Problem(member); problem != "" {
			problems = append(problems, fmt.Sprintf("etcd member %s: %s", member, problem))
		}
	}
	return problems
}

// pendingJoins returns the Machines that have to finish their join before a member with a vote may leave. Machines that
// failed to join or failed their health check do not count.
func pendingJoins(s *state) []*machineState {
	return slices.DeleteFunc(slices.Clone(s.active), func(machine *machineState) bool {
		joins := slices.Contains(s.joining, machine) || machine.member != nil && machine.member.Learner
		return !joins || machine.remediationRequested() || !machine.mayStillJoin
	})
}
