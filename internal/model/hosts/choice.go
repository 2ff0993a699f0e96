// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// Choose returns the Host that a machine should claim; nil if none fits. peers counts the cluster's control planes by failure domain.
//
// A control plane goes to the failure domain with the fewest others. A worker goes to the one with the most free Hosts, which leaves the
// others for control planes that are created later. Then the smallest Host wins, so that large ones stay for machines that need them.
// Among equals the seed decides, so that machines that choose at the same time rarely want the same Host.
func (n Need) Choose(all []hostsv1.Host, peers map[string]int, seed string) *hostsv1.Host {
	var fitting []*hostsv1.Host
	free := map[string]int{}
	for i := range all {
		if host := &all[i]; Free(host) && n.Mismatch(host) == "" {
			fitting = append(fitting, host)
			free[host.Spec.FailureDomain]++
		}
	}
	if len(fitting) == 0 {
		return nil
	}
	crowding := func(host *hostsv1.Host) int {
		if n.ControlPlane {
			return peers[host.Spec.FailureDomain]
		}
		return -min(free[host.Spec.FailureDomain], 3) // three control planes need no more
	}
	lot := func(host *hostsv1.Host) []byte {
		sum := sha256.Sum256([]byte(seed + "/" + host.Name))
		return sum[:]
	}
	ranks := n.subnetRanks(fitting, peers)
	return slices.MinFunc(fitting, func(a, b *hostsv1.Host) int {
		if n.ControlPlane && crowding(a) != crowding(b) {
			return crowding(a) - crowding(b)
		}
		return cmp.Or(
			cmp.Compare(ranks[a], ranks[b]),
			cmp.Compare(crowding(a), crowding(b)),
			cmp.Compare(a.Status.System.CPUs, b.Status.System.CPUs),
			cmp.Compare(a.Status.System.Memory.Value()>>30, b.Status.System.Memory.Value()>>30),
			bytes.Compare(lot(a), lot(b)),
		)
	})
}

// subnetRanks prefers the subnet of the other nodes, which needs no tunnel. But workers take its last Hosts only after all others, because
// later control planes need them for the virtual IP. Workers that choose at the same time leave the same Hosts.
func (n Need) subnetRanks(fitting []*hostsv1.Host, peers map[string]int) map[*hostsv1.Host]int {
	if !n.defaultNetwork || n.oneNetwork {
		return nil
	}
	const remote, kept = 1, 2
	ranks, missing := map[*hostsv1.Host]int{}, n.holders
	for _, count := range peers {
		missing -= count
	}
	outside := func(host *hostsv1.Host) bool { return !n.address(host).Contains(n.network) }
	keeps := !n.ControlPlane && slices.ContainsFunc(fitting, outside)
	for _, host := range fitting {
		if outside(host) {
			ranks[host] = remote
		} else if keeps && missing > 0 && tooSmallForControlPlane(host.Status.System) == "" {
			ranks[host], missing = kept, missing-1
		}
	}
	return ranks
}

// Spare returns a Host that is left for a machine when others have chosen theirs; nil if there is none.
func (n Need) Spare(all []hostsv1.Host, others []Need) *hostsv1.Host {
	left := slices.Clone(all)
	for _, other := range others {
		if taken := other.Among(all).Choose(left, nil, ""); taken != nil {
			name := taken.Name
			left = slices.DeleteFunc(left, func(host hostsv1.Host) bool { return host.Name == name })
		}
	}
	return n.Among(all).Choose(left, nil, "")
}
