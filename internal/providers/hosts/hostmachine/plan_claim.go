// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// planClaim leads to a provider ID. Nothing but the claim file is on the host before that, so the machine can still choose another.
func planClaim(s Snapshot) plan.Decision {
	claim := s.HostMachine.Spec.Claim
	switch {
	case claim == nil && s.LacksConfig:
		return plan.Wait(clusterv1.WaitingForBootstrapDataReason, fmt.Sprintf("the KubeadmConfig of Machine %s does not exist yet", s.Machine.Name))
	case claim == nil:
		return choose(s)
	case s.Host != nil && hosts.Free(s.Host) && need(s).Among(s.Hosts).Mismatch(s.Host) == "" || hostForgotClaim(s):
		return plan.Act("Claiming", "", claimHost(s, s.Host, claim.ID, "the machine has chosen it"))
	case !holdsActiveClaim(s):
		return plan.Act("Claiming", "", setClaim(s, nil, fmt.Sprintf("Host %s is not available", claim.Host)))
	}
	if why := unusable(s); why != "" {
		// The machine gives up first. A stale or delayed release would else clean a host on which it has continued meanwhile.
		return plan.Act("Claiming", why, setClaim(s, nil, "it chooses another Host"), hosts.SetPhase(s.Host, hostsv1.ClaimReleasing, "", why))
	}
	owner := fmt.Sprintf("Machine %s/%s of Cluster %s", s.Machine.Namespace, s.Machine.Name, s.Cluster.Name)
	// A later machine on the same Host has another ID, so their Nodes cannot be confused.
	providerID := fmt.Sprintf("%s%s/%s", hosts.ProviderIDPrefix, s.Host.Name, claim.ID)
	return plan.Act("Claiming", "",
		operations.Do(operations.Claim{On: on(s), Owner: owner}, "so that no other management cluster takes it"),
		hosts.PatchSpec(hosts.MachineKind, s.HostMachine, "the host has recorded its assignment",
			plan.PatchOperation{Op: "add", Path: "/spec/providerID", Value: providerID}))
}

// unusable returns why the machine gives its Host back; empty if it keeps it. The Host's status may be old, so this checks again.
func unusable(s Snapshot) string {
	switch {
	case s.Problem != nil:
		return s.Problem.Error()
	case s.Facts.ClaimID != "" && s.Facts.ClaimID != s.HostMachine.Spec.Claim.ID:
		return "the host is already assigned to " + s.Facts.ClaimOwner
	case len(hosts.Unreserved([]hostsv1.Host{*s.Host}, s.OtherClusters)) == 0:
		return "its address has become the endpoint of another cluster"
	case s.NeedsFiles && !s.Host.Spec.AllowFiles:
		return "it does not allow files"
	}
	if mismatch := need(s).Recheck(*s.Host, *s.Facts, s.Hosts); mismatch != "" {
		return "it is a host " + mismatch
	}
	if missing := hosts.Errors(hosts.CheckPodRules(s.Host, *s.Facts, nil)); missing != "" {
		return missing
	}
	return hosts.Errors(hosts.CheckFree(s.Host, *s.Facts, nil))
}

func choose(s Snapshot) plan.Decision {
	chosen, peers := map[string]bool{}, map[string]int{}
	for i := range s.Siblings {
		sibling := &s.Siblings[i]
		if sibling.Spec.Claim == nil || sibling.DeletionTimestamp != nil {
			continue
		}
		chosen[sibling.Spec.Claim.Host] = true
		_, controlPlane := sibling.Labels[clusterv1.MachineControlPlaneLabel]
		at := slices.IndexFunc(s.Hosts, func(host hostsv1.Host) bool { return host.Name == sibling.Spec.Claim.Host })
		if at >= 0 && controlPlane && sibling.Labels[clusterv1.ClusterNameLabel] == s.Cluster.Name {
			peers[s.Hosts[at].Spec.FailureDomain]++
		}
	}
	candidates := slices.DeleteFunc(hosts.Unreserved(s.Hosts, s.OtherClusters), func(host hostsv1.Host) bool { return chosen[host.Name] })
	id := hosts.NewClaimID(s.HostMachine, s.Now)
	host := need(s).Among(s.Hosts).Choose(candidates, peers, fmt.Sprintf("%s.%d", s.HostMachine.UID, s.HostMachine.Generation))
	if host == nil {
		// A sibling that gives up its choice causes no event for this machine.
		return withoutHost(s, chosen).RecheckAt(s.Now.Add(recheckInterval))
	}
	return plan.Act("Claiming", "",
		setClaim(s, &hostsv1.MachineClaim{Host: host.Name, ID: id}, fmt.Sprintf("Host %s is free and fits", host.Name)),
		claimHost(s, host, id, "the machine has chosen it"))
}

// setClaim replaces the whole spec, which may not exist yet.
func setClaim(s Snapshot, claim *hostsv1.MachineClaim, reason string) plan.Patch {
	spec := s.HostMachine.Spec
	spec.Claim = claim
	return hosts.PatchSpec(hosts.MachineKind, s.HostMachine, reason, plan.PatchOperation{Op: "add", Path: "/spec", Value: spec})
}

func claimHost(s Snapshot, host *hostsv1.Host, id, reason string) plan.Patch {
	return hosts.SetClaim(host, need(s).Among(s.Hosts).Claim(host, id, s.HostMachine.Name), reason)
}
