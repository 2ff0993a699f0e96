// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/proxies"
)

const (
	// APIServerPort is the port of load balancers and the default port of API servers.
	APIServerPort = 6443
	// StatisticsPort serves HAProxy's statistics page at /stats.
	StatisticsPort = 8404
)

// LoadBalancer describes a cluster's load balancer.
type LoadBalancer struct {
	Container
	// Port serves the Kubernetes API on Address.
	Port int
	// ConfigDigest is the digest of the configuration loaded by HAProxy; empty if unknown or if the container does
	// not run.
	ConfigDigest string
	// TakenBy describes the container that has the load balancer's name but is not ours; else empty.
	TakenBy string
	// MustMove is true if the first start will choose another address, unless this one is the endpoint already.
	MustMove bool
}

// LoadBalancer reads a cluster's load balancer.
func (c *Client) LoadBalancer(ctx context.Context, cluster Key) (balancer LoadBalancer, err error) {
	err = c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) error {
		balancer, err = c.readLoadBalancer(ctx, cluster)
		return err
	})
	return balancer, err
}

// LoadBalancerByOwnerUID reads the load balancer of the DockerCluster with this UID, whatever the name of its
// Cluster.
func (c *Client) LoadBalancerByOwnerUID(ctx context.Context, uid string) (LoadBalancer, error) {
	filter := c.ownLabel().Add("label", LabelUID+"="+uid, LabelRole+"="+string(RoleLoadBalancer))
	var list client.ContainerListResult
	err := c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		list, err = c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filter})
		return err
	})
	if err != nil {
		return LoadBalancer{}, fmt.Errorf("find load balancer of DockerCluster with UID %s: %w", uid, withHint(err))
	}
	if len(list.Items) == 0 {
		return LoadBalancer{Port: APIServerPort}, nil
	}
	return c.LoadBalancer(ctx, parseKey(list.Items[0].Labels[LabelCluster]))
}

func (c *Client) readLoadBalancer(ctx context.Context, cluster Key) (LoadBalancer, error) {
	balancer := LoadBalancer{Port: APIServerPort}
	filter := client.Filters{}.Add("label", LabelCluster+"="+cluster.String(), LabelRole+"="+string(RoleLoadBalancer))
	found, takenBy, err := c.findContainer(ctx, c.LoadBalancerName(cluster), filter)
	if err != nil {
		return balancer, fmt.Errorf("read load balancer of cluster %s: %w", cluster, withHint(err))
	}
	balancer.Container, balancer.TakenBy = found, takenBy
	if found.Running() {
		proxies.AddNetwork(found.Subnet)
		balancer.ConfigDigest = c.readLoadedConfig(ctx, found.ID).Digest
	}
	balancer.MustMove, err = c.mustMove(ctx, found)
	return balancer, err
}
