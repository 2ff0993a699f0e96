// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"cmp"
	"context"
	"fmt"
)

// The router knows only the network of this machine and the address of each rented host. So it forwards nothing to the world outside,
// and its rp_filter drops each packet whose source is not the address of the host on that link.
const (
	routerScript = `ip address add $1/24 dev eth0; ip route flush exact 0/0
nft 'table ip router { set silent { type ipv4_addr; }; chain a { type filter hook prerouting priority raw; ip saddr @silent drop; ip daddr @silent drop; }; }'
nft 'add set ip router only-tcp { type ipv4_addr; }; add rule ip router a ip daddr @only-tcp meta l4proto udp drop'`
	linkScript = `link=$(ip -o address show to $1/24 | cut -d ' ' -f 2)
ip -4 address flush $link; ip address add $1/32 dev $link; ip route add $2/32 dev $link; ip route flush exact 0/0`
)

func (n *Network) router() string { return n.ID + "-router" }

func (n *Network) startRouter(ctx context.Context) error {
	if n.hasRouter {
		return nil
	}
	n.hasRouter = true
	if err := Tools.Ensure(ctx, n.repository); err != nil {
		return err
	}
	return dockerAll(ctx,
		[]string{
			"run", "--detach", "--pull=never", "--name", n.router(), "--label", n.label(), "--network", n.ID, "--ip", n.address(routerByte), "--cap-add=NET_ADMIN",
			"--sysctl=net.ipv4.ip_forward=1", "--sysctl=net.ipv4.conf.all.rp_filter=1", "--sysctl=net.ipv4.conf.default.rp_filter=1",
			Tools.String(), "sleep", "infinity",
		},
		[]string{"exec", n.router(), "sh", "-ec", routerScript, "sh", n.address(gatewayByte)})
}

// rent creates the link between a host and the router. This machine gets a route through the router, which ends with the network's bridge.
func (n *Network) rent(ctx context.Context, h *Host, lastByte byte) error {
	if err := n.startRouter(ctx); err != nil {
		return err
	}
	mtu := fmt.Sprint("--opt=com.docker.network.driver.mtu=", cmp.Or(h.MTU, 1500))
	if err := h.subnet.create(ctx, fmt.Sprint(n.ID, "-link-", lastByte), n.label(), mtu); err != nil {
		return err
	}
	h.Address = h.subnet.address(lastByte)
	return dockerAll(ctx,
		[]string{"network", "connect", "--ip", h.subnet.address(routerByte), h.subnet.name, n.router()},
		[]string{"exec", n.router(), "sh", "-ec", linkScript, "sh", h.subnet.address(gatewayByte), h.Address},
		[]string{
			"run", "--rm", "--pull=never", "--label", n.label(), "--network=host", "--userns=host", "--cap-add=NET_ADMIN", image,
			"ip", "route", "add", h.Address + "/32", "via", n.address(gatewayByte), "src", n.address(1),
		})
}

// Silence makes the router drop all packets from and to a rented host, without any answer. The host keeps running.
func (h *Host) Silence(ctx context.Context) error { return h.changeSet(ctx, "add", "silent") }

// EndSilence undoes Silence.
func (h *Host) EndSilence(ctx context.Context) error { return h.changeSet(ctx, "delete", "silent") }

// DropUDP makes the router drop the UDP packets to a rented host, as a provider's firewall that passes only TCP.
func (h *Host) DropUDP(ctx context.Context) error { return h.changeSet(ctx, "add", "only-tcp") }

// PassUDP undoes DropUDP.
func (h *Host) PassUDP(ctx context.Context) error { return h.changeSet(ctx, "delete", "only-tcp") }

func (h *Host) changeSet(ctx context.Context, verb, set string) error {
	return dockerAll(ctx, []string{"exec", h.network.router(), "nft", verb, "element", "ip", "router", set, "{ " + h.Address + " }"})
}
