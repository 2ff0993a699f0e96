// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// endpointLimits covers a cluster whose endpoint is the address of a Host. A new Machine gets that Host only after the old one is gone,
// and a survivor stays until the new one runs.
func endpointLimits(s state, proposal restore.Proposal) (notes []string, refusal string) {
	for _, machine := range s.controlPlanes {
		switch {
		case proposal.Target != "" || !hosts.IsEndpoint(s.Cluster, machine) || s.Members[machine.Name].Reinstalled:
		case slices.Contains(proposal.Survivors, machine.Name):
			return nil, fmt.Sprintf("Machine %s cannot take the data, and a new one needs its Host, which has the endpoint; "+
				"make sure that you have a snapshot, switch the host off, and repeat the command with --fenced %s",
				machine.Name, strings.Join(append([]string{machine.Name}, withoutHost(s)...), ","))
		default:
			notes = append(notes, fmt.Sprintf("The new Machine waits for a free Host at the endpoint %s. When the old Host is quarantined, "+
				"start it and run slipway host release, or remove it and add another one at that address.", s.Cluster.Spec.ControlPlaneEndpoint.Host))
		}
	}
	return notes, ""
}

// withoutHost returns the successors that wait for the Host. They have bootstrap data and do not answer, so a restore asks for them too.
func withoutHost(s state) (names []string) {
	for _, machine := range s.controlPlanes {
		if machine.Spec.ProviderID == "" && len(machine.Status.Addresses) == 0 {
			names = append(names, machine.Name)
		}
	}
	return names
}
