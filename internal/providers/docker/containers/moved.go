// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// For returns the client for clusters that the management cluster with this ID created. Containers cannot change their labels or
// their network, so a moved cluster keeps the ID. The client shares this one's connection, record and owner volume. An empty ID is the
// own one.
func (c *Client) For(managementID string) *Client {
	own := c.own()
	if managementID == "" || managementID == own.managementID {
		return own
	}
	found, known := own.movedClients.Load(managementID)
	if !known {
		found, _ = own.movedClients.LoadOrStore(managementID, &Client{
			parent: own, managementID: managementID, api: own.api, isolated: own.isolated, engine: own.engine, log: own.log, timeouts: own.timeouts,
			node: ownNode{KubernetesNode: own.node.KubernetesNode}, policy: own.policy,
		})
	}
	return found.(*Client)
}

// own returns the client with the ID of this management cluster.
func (c *Client) own() *Client {
	if c.parent != nil {
		return c.parent
	}
	return c
}

// usesID reports whether containers with this ID can belong to clusters of this management cluster.
func (c *Client) usesID(managementID string) bool {
	_, moved := c.own().movedClients.Load(managementID)
	return moved || managementID == c.own().managementID
}

// recordUse records the engine and the owner for a management cluster that may have no network of its own.
func (c *Client) recordUse(ctx context.Context) error {
	own := c.own()
	own.createMu.Lock()
	defer own.createMu.Unlock()
	if err := own.claimSharedRecord(ctx); err != nil {
		return err
	}
	if err := own.claimOwnership(ctx); err != nil {
		return err
	}
	return own.saveRecord(Network{})
}

// References are the values by which the objects of a cluster refer to its containers.
type References struct {
	// UIDs are the UIDs that the infrastructure cluster and the machines had when their containers were created.
	UIDs        []string
	ProviderIDs []string
	// Endpoints match the address of a load balancer only if that belongs to Cluster.
	Cluster   Key
	Endpoints []netip.Addr
}

// FindManagementID returns the ID in the labels of the referenced containers, whichever management cluster created them. It is empty
// if there are none.
func (c *Client) FindManagementID(ctx context.Context, references References) (string, error) {
	var list client.ContainerListResult
	err := c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		list, err = c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("label", LabelManagementCluster)})
		return err
	})
	if err != nil {
		return "", fmt.Errorf("list the containers of all management clusters: %w", withHint(err))
	}
	// Addresses come last, because a later network can have the same subnet.
	for _, matches := range []func(container.Summary) bool{references.matchOwner, references.matchEndpoint} {
		if at := slices.IndexFunc(list.Items, matches); at >= 0 {
			return list.Items[at].Labels[LabelManagementCluster], nil
		}
	}
	return "", nil
}

func (r References) matchOwner(item container.Summary) bool {
	if uid := item.Labels[LabelUID]; uid != "" && slices.Contains(r.UIDs, uid) {
		return true
	}
	machine := parseKey(item.Labels[LabelMachine])
	return machine.Name != "" && machine.Namespace == r.Cluster.Namespace &&
		slices.Contains(r.ProviderIDs, ProviderID(MachineName(item.Labels[LabelManagementCluster], machine)))
}

func (r References) matchEndpoint(item container.Summary) bool {
	address, err := netip.ParseAddr(item.Labels[LabelAddress])
	return err == nil && Role(item.Labels[LabelRole]) == RoleLoadBalancer && parseKey(item.Labels[LabelCluster]) == r.Cluster &&
		slices.Contains(r.Endpoints, address)
}
