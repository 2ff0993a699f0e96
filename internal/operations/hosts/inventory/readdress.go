// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// returnTimeout covers the restart of a control plane. The shorter limit applies while other Hosts of the cluster are silent, whose
// addresses the user may have to add first.
const returnTimeout, returnTimeoutWithoutPeers = 6 * time.Minute, 2 * time.Minute

// movingCheckTimeout applies to the check of a Host whose controller may be restarting its node.
const movingCheckTimeout = 3 * time.Minute

// nodeAddressOf returns the address in the status; empty if it is unknown.
func nodeAddressOf(host *hostsv1.Host) string {
	if address := hosts.NodeAddress(host.Status.System); address.IsValid() {
		return address.Addr().String()
	}
	return ""
}

// checkNodeAddress accepts --node-address for a host with a node if that has it, or has lost its own.
func (a *addition) checkNodeAddress(c *candidate) error {
	host, wanted := c.existing, a.request.NodeAddress
	switch {
	case host == nil || host.Spec.Claim == nil || wanted == "" || wanted == host.Spec.NodeAddress || wanted == nodeAddressOf(host):
	case !c.lacks(nodeAddressOf(host)):
		return fmt.Errorf("Host %s has a node, whose address cannot change while the host has it; omit --node-address", host.Name)
	case c.lacks(wanted):
		return fmt.Errorf("no interface has the address %s; correct --node-address", wanted)
	}
	return nil
}

// followingNodeAddress returns spec.nodeAddress for a server that has moved. Only this moment shows that the node had the address of SSH.
func (c *candidate) followingNodeAddress() string {
	spec := c.existing.Spec
	isChosen := spec.NodeAddress != "" || spec.Claim != nil && spec.Claim.NodeAddress != ""
	reached, _ := netip.ParseAddr(c.reached) // an invalid one is not IPv4
	if c.former == nil || !isChosen || !reached.Is4() || !reached.IsGlobalUnicast() {
		return spec.NodeAddress
	}
	if old := nodeAddressOf(c.former); old == c.former.Spec.Address && c.lacks(old) {
		return c.reached
	}
	return spec.NodeAddress
}

func isChanging(host hostsv1.Host) bool { return hosts.HasCause(&host, hosts.CauseAddressChanging) }

// awaitNodes returns when the Nodes of Hosts report the new addresses. After the limit, their findings name the obstacle.
func (a *addition) awaitNodes(ctx context.Context, added []hostsv1.Host, names []string) {
	limit, changing := returnTimeout, slices.DeleteFunc(slices.Clone(added), func(host hostsv1.Host) bool { return !isChanging(host) })
	for _, host := range changing {
		a.Report("Waiting for the Node of Host %s. The controllers continue if you interrupt this.", host.Name)
		isSilent := func(other hostsv1.Host) bool { return hosts.Unreachable(&other) && !slices.Contains(names, other.Name) }
		if host.Spec.Claim != nil && slices.ContainsFunc(hosts.Serving(a.all, host.Spec.Claim.Cluster), isSilent) {
			limit = returnTimeoutWithoutPeers
		}
	}
	_, _ = a.wait(ctx, changing, "returned", limit, func(_, now *hostsv1.Host) bool { return now == nil || !isChanging(*now) })
}

// reportFormerAddresses names each address that no longer leads to a cluster.
func (a *addition) reportFormerAddresses(ctx context.Context, candidates []*candidate, added []hostsv1.Host) {
	for _, c := range candidates {
		if c.err != nil {
			continue
		}
		before, now := find(a.all, c.existing.Name), find(added, c.existing.Name)
		if before == nil || now == nil || now.Spec.Claim == nil {
			continue
		}
		former, next := before.Spec.Address, now.Spec.Address
		switch old := nodeAddressOf(before); {
		case old != "" && old != nodeAddressOf(now) && (old == former || former == next):
			former, next = old, nodeAddressOf(now)
		case former == next:
			continue
		case old == former:
			if !c.lacks(old) {
				a.Report("The Node of Host %s keeps %s while the host has that address. Remove it there, and the Node follows.", now.Name, old)
			}
			continue
		}
		cluster, machine, kubeconfigs := now.Spec.Claim.Cluster, &hostsv1.HostMachine{}, ""
		err := a.Client.Get(ctx, client.ObjectKey{Namespace: now.Namespace, Name: now.Spec.Claim.Machine}, machine)
		if err != nil || metav1.HasLabel(machine.ObjectMeta, clusterv1.MachineControlPlaneLabel) {
			kubeconfigs = shell.Command(" Renew the kubeconfigs that name it with: slipway get kubeconfig %s%s", cluster, operations.NamespaceFlag(now.Namespace))
		}
		a.Report("Replace %s by %s in the DNS records and load balancers for the API and the Services of Cluster %s, and in the firewalls of other systems.%s",
			former, next, cluster, kubeconfigs)
	}
}
