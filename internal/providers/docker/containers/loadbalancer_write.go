// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

// LoadBalancerSpec describes a cluster's load balancer.
type LoadBalancerSpec struct {
	Cluster  Key
	OwnerUID string // of the DockerCluster; see MachineSpec.OwnerUID
	Image    string // default DefaultLoadBalancerImage
	Config   string // from HAProxyConfig or RenderHAProxyTemplate
	// Address is the cluster's endpoint if that is an IP address. The load balancer gets this address if it is on our
	// network, else a free one.
	Address netip.Addr
	// HadAddress means that an earlier load balancer had Address. If the network has been deleted since, it returns in that subnet.
	HadAddress bool
	// ReserveOnly leaves the start to a second call. The container holds its address meanwhile.
	ReserveOnly bool
}

// CreateLoadBalancer creates and starts a cluster's load balancer with a fixed address and loads the configuration.
// If the container exists, it only loads the configuration.
//
// It returns *NameTakenError, *policy.NotAllowedError, *policy.UnusableError, *MissingImageError, *LoadBalancerConfigError,
// *EndpointTakenError, *NetworkIsolationError or *SubnetError.
func (c *Client) CreateLoadBalancer(ctx context.Context, spec LoadBalancerSpec) (LoadBalancer, error) {
	if spec.Image == "" {
		spec.Image = DefaultLoadBalancerImage
	}
	object := "DockerCluster " + spec.Cluster.String()
	found, err := c.LoadBalancer(ctx, spec.Cluster)
	if err != nil {
		return found, err
	}
	if found.TakenBy != "" {
		return found, &NameTakenError{Kind: "container", Name: c.LoadBalancerName(spec.Cluster), For: object, Owner: found.TakenBy}
	}
	if found.Exists && spec.OwnerUID != "" && found.OwnerUID != spec.OwnerUID {
		return found, &NameTakenError{Kind: "container", Name: found.Name, For: object, Owner: fmt.Sprintf("an earlier DockerCluster of the same name (UID %s)", found.OwnerUID)}
	}
	if !found.Exists || found.NeverStarted() {
		if err := c.checkPolicy(ctx, spec.Image, nil); err != nil {
			return found, fmt.Errorf("create load balancer of %s: %w", object, err)
		}
		if _, err := c.EnsureImage(ctx, spec.Image); err != nil {
			return found, fmt.Errorf("create load balancer of %s: %w", object, err)
		}
		id := found.ID
		if !found.Exists {
			err = c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
				id, err = c.createLoadBalancerContainer(ctx, spec)
				return err
			})
			if err != nil {
				return found, fmt.Errorf("create load balancer of %s: %w", object, withHint(err))
			}
		}
		if spec.ReserveOnly {
			return c.LoadBalancer(ctx, spec.Cluster)
		}
		err = c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error { return c.startNewLoadBalancer(ctx, id, spec) })
		if err != nil {
			return found, fmt.Errorf("start load balancer of %s: %w", object, withHint(err))
		}
	}
	if err := c.UpdateLoadBalancer(ctx, spec.Cluster, spec.Config); err != nil {
		return found, err
	}
	return c.LoadBalancer(ctx, spec.Cluster)
}

// PreflightLoadBalancer returns *policy.NotAllowedError, *policy.UnusableError or *MissingImageError if CreateLoadBalancer
// would fail with it. Other errors mean that the check itself failed.
func (c *Client) PreflightLoadBalancer(ctx context.Context, image string) error {
	image = cmp.Or(image, DefaultLoadBalancerImage)
	if err := c.checkPolicy(ctx, image, nil); err != nil {
		return err
	}
	return c.PreflightImage(ctx, image)
}

// startNewLoadBalancer starts a load balancer for the first time with a configuration without servers, which always
// loads. HAProxy must run to validate another one. A new cluster has no servers yet, and needs no reload.
func (c *Client) startNewLoadBalancer(ctx context.Context, id string, spec LoadBalancerSpec) error {
	plain, err := HAProxyConfig(nil)
	if err != nil {
		return err
	}
	prepare := func(id string) error {
		loaded := loadedConfig{Digest: ConfigDigest(plain), At: time.Now()}
		err := c.writeFiles(ctx, id, containerFile{configPath, 0o644, []byte(plain)}, containerFile{digestPath, 0o644, []byte(loaded.String())})
		if err == nil {
			c.loadedConfigs.Store(id, loaded)
		}
		return err
	}
	if err := prepare(id); err != nil {
		return err
	}
	return c.startCreated(ctx, id, spec.Address, func() (string, error) {
		id, err := c.createLoadBalancerContainer(ctx, spec)
		if err != nil {
			return "", err
		}
		return id, prepare(id)
	})
}

func (c *Client) createLoadBalancerContainer(ctx context.Context, spec LoadBalancerSpec) (id string, err error) {
	c.createMu.Lock()
	defer c.createMu.Unlock()
	var former netip.Addr
	if spec.HadAddress {
		former = spec.Address
	}
	ownNetwork, err := c.ensureNetwork(ctx, former)
	if err != nil {
		return "", err
	}
	name := c.LoadBalancerName(spec.Cluster)
	address, err := c.loadBalancerAddress(ctx, ownNetwork, spec)
	if err != nil {
		return "", err
	}
	labels := c.labels(spec.Cluster, RoleLoadBalancer, spec.OwnerUID)
	labels[LabelAddress] = address.String()
	port := network.MustParsePort(fmt.Sprintf("%d/tcp", APIServerPort))
	useInit := false
	created, err := c.api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: name,
		Config: &container.Config{
			Image: spec.Image, Hostname: name, Labels: labels, ExposedPorts: network.PortSet{port: {}},
			// SIGTERM stops HAProxy at once. The signal set in its images waits for open connections, and watches
			// last for hours: "docker restart" would block until the engine kills HAProxy, with no service meanwhile.
			StopSignal: "SIGTERM",
		},
		HostConfig: &container.HostConfig{
			NetworkMode:   container.NetworkMode(ownNetwork.Name),
			PortBindings:  network.PortMap{port: {{HostIP: netip.AddrFrom4([4]byte{127, 0, 0, 1})}}},
			RestartPolicy: container.RestartPolicy{Name: container.RestartPolicyUnlessStopped},
			Tmpfs:         map[string]string{"/tmp": "mode=1777"}, // for the socket that passes listeners on during a reload
			Init:          &useInit,
		},
		NetworkingConfig: endpointConfig(ownNetwork.Name, address),
	})
	return created.ID, err
}

// StartLoadBalancer starts a stopped load balancer at its previous address. Running and paused ones are left alone.
func (c *Client) StartLoadBalancer(ctx context.Context, cluster Key) error {
	found, err := c.LoadBalancer(ctx, cluster)
	if err != nil {
		return err
	}
	return c.startStopped(ctx, found.Container, c.LoadBalancerName(cluster))
}

// DeleteLoadBalancer deletes a cluster's load balancer if its LabelUID equals uid. Missing containers and containers
// with another UID or owner are no error and stay untouched.
func (c *Client) DeleteLoadBalancer(ctx context.Context, cluster Key, uid string) error {
	found, err := c.LoadBalancer(ctx, cluster)
	if err != nil {
		return err
	}
	if !found.Exists || found.OwnerUID != uid {
		return nil
	}
	if err := c.remove(ctx, found.ID); err != nil {
		return fmt.Errorf("delete load balancer of DockerCluster %s: %w", cluster, err)
	}
	return nil
}
