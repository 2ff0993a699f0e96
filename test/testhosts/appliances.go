// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// connectRemote creates the second subnet, and a router with the gateway's address in both. The router has no other route, so it forwards
// nothing out of these subnets, and its rp_filter drops the addresses of Pods.
func (n *Network) connectRemote(ctx context.Context) error {
	if n.remote.name != "" {
		return nil
	}
	if err := n.remote.create(ctx, n.ID+"-remote", n.label()); err != nil {
		return err
	}
	router := n.ID + "-router"
	const script = `for a; do ip address add $a/24 dev "$(ip -o address show to $a/24 | cut -d ' ' -f 2)"; done; ip route flush exact 0/0`
	return dockerAll(ctx,
		[]string{"run", "--detach", "--pull=never", "--name", router, "--label", n.label(), "--network", n.ID, "--ip", n.address(routerByte),
			"--cap-add=NET_ADMIN", "--sysctl=net.ipv4.ip_forward=1", "--sysctl=net.ipv4.conf.all.rp_filter=1", image, "sleep", "infinity"},
		[]string{"network", "connect", "--ip", n.remote.address(routerByte), n.remote.name, router},
		[]string{"exec", router, "sh", "-ec", script, "sh", n.address(gatewayByte), n.remote.address(gatewayByte)})
}

// StartHAProxy runs Debian's HAProxy at the address VirtualIP, from the image of make images.
func (n *Network) StartHAProxy(ctx context.Context, configuration string) error {
	name, file := n.ID+"-haproxy", filepath.Join(filepath.Dir(n.KeyFile), "haproxy.cfg")
	if err := os.WriteFile(file, []byte(configuration), 0o644); err != nil {
		return fmt.Errorf("write HAProxy's configuration: %w", err)
	}
	return dockerAll(ctx,
		[]string{"create", "--pull=never", "--name", name, "--label", n.label(), "--network", n.ID, "--ip", n.VirtualIP(),
			"--entrypoint=haproxy", containers.DefaultLoadBalancerImage, "-db", "-f", "/haproxy.cfg"},
		[]string{"cp", file, name + ":/"},
		[]string{"start", name})
}

func dockerAll(ctx context.Context, commands ...[]string) error {
	for _, arguments := range commands {
		if _, err := docker(ctx, nil, arguments...); err != nil {
			return err
		}
	}
	return nil
}
