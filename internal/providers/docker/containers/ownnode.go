// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

const (
	// NodeNameVariable and NodeAddressVariable are the environment variables that set Options.Node.
	NodeNameVariable    = "SLIPWAY_NODE_NAME"
	NodeAddressVariable = "SLIPWAY_NODE_ADDRESS"

	// nodeAlias marks the connections of connectOwnNode, so that DeleteNetwork distinguishes them from those made by hand.
	nodeAlias = "slipway-controllers"

	// nodeCheckPeriod is how long the connection of the node counts as verified.
	nodeCheckPeriod = 10 * time.Second
)

// KubernetesNode is a node of the management cluster.
type KubernetesNode struct {
	Name    string
	Address netip.Addr
}

// NodeFromEnvironment reads NodeNameVariable and NodeAddressVariable, which a Pod takes from its fields spec.nodeName and
// status.hostIP. Without them it returns the zero value.
func NodeFromEnvironment() (KubernetesNode, error) {
	name, address := os.Getenv(NodeNameVariable), os.Getenv(NodeAddressVariable)
	if name == "" || address == "" {
		return KubernetesNode{}, nil
	}
	parsed, err := netip.ParseAddr(address)
	if err != nil {
		return KubernetesNode{}, fmt.Errorf("environment variable %s is %q: set it to the IP address of node %s", NodeAddressVariable, address, name)
	}
	return KubernetesNode{Name: name, Address: parsed}, nil
}

// ownNode connects the node of this process to the network.
type ownNode struct {
	KubernetesNode
	mu        sync.Mutex
	checkedAt time.Time
	lastError string
}

// checkLater makes the next call to the engine connect the node, because the network is new.
func (n *ownNode) checkLater() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.checkedAt = time.Time{}
}

// connectOwnNode connects the Kubernetes node on which this process runs to the network, if that node is itself a container of
// this engine, as in kind: engines block traffic between networks, so the controllers would reach no cluster. It runs with each
// call to the engine, because another process may have created the network. A failure is logged only: without the connection the
// clusters stay unreachable, but their containers can still be managed.
func (c *Client) connectOwnNode(ctx context.Context) {
	node := &c.node
	if !node.Address.IsValid() || !node.mu.TryLock() {
		return
	}
	defer node.mu.Unlock()
	if time.Since(node.checkedAt) < nodeCheckPeriod {
		return
	}
	err := c.ensureNodeConnected(ctx)
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != node.lastError && ctx.Err() == nil {
		c.log.Error(err, "cannot connect this node to the clusters' network, so the controllers cannot reach them; retrying", "node", node.Name, "network", c.NetworkName())
	}
	node.lastError, node.checkedAt = text, time.Now()
}

func (c *Client) ensureNodeConnected(ctx context.Context) error {
	result, err := c.api.ContainerInspect(ctx, c.node.Name, client.ContainerInspectOptions{})
	if isNotFound(err) {
		return nil // the node is a machine, or a container of another engine
	}
	if err != nil {
		return err
	}
	found := result.Container
	if found.NetworkSettings == nil || !isAtAddress(found.NetworkSettings.Networks, c.node.Address) {
		return nil // another container that has the node's name
	}
	if _, connected := found.NetworkSettings.Networks[c.NetworkName()]; connected {
		return nil
	}
	all, err := c.listNetworks(ctx, c.NetworkName())
	if err != nil || len(all) == 0 || all[0].Labels[LabelManagementCluster] != c.managementID {
		return err
	}
	_, err = c.api.NetworkConnect(ctx, all[0].ID, client.NetworkConnectOptions{
		Container: found.ID,
		// The node keeps its default route. Engines before version 28 ignore the priority and compare the networks' names.
		EndpointConfig: &network.EndpointSettings{Aliases: []string{nodeAlias}, GwPriority: -1},
	})
	if err != nil && !foreign.AlreadyInNetwork(err) { // another process on this node was faster
		return err
	}
	c.log.Info("connected this node to the clusters' network", "node", c.node.Name, "network", c.NetworkName())
	return nil
}

func isAtAddress(networks map[string]*network.EndpointSettings, address netip.Addr) bool {
	for _, endpoint := range networks {
		if endpoint != nil && (endpoint.IPAddress == address || endpoint.GlobalIPv6Address == address) {
			return true
		}
	}
	return false
}

// disconnectNodes disconnects the nodes that connectOwnNode of any process has connected.
func (c *Client) disconnectNodes(ctx context.Context, from network.Inspect) error {
	for id := range from.Containers {
		result, err := c.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
		if isNotFound(err) {
			continue
		}
		if err != nil {
			return err
		}
		if settings := result.Container.NetworkSettings; settings == nil || settings.Networks[from.Name] == nil || !slices.Contains(settings.Networks[from.Name].Aliases, nodeAlias) {
			continue
		}
		if _, err := c.api.NetworkDisconnect(ctx, from.ID, client.NetworkDisconnectOptions{Container: id}); err != nil && !isNotFound(err) {
			return fmt.Errorf("disconnect node %s from network %s: %w", id, from.Name, err)
		}
	}
	return nil
}
