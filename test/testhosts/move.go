// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	"regexp"
	"slices"
)

const (
	// The former address may already lead to another link.
	rerouteScript = `link=$(ip -o address show to $1/32 | cut -d ' ' -f 2)
ip route delete $2/32 dev $link 2>/dev/null || true; ip route replace $3/32 dev $link; ip neighbour flush all`
	// The boot script reads the first file. A network manager would bring the former address back, and may remove it before the last line.
	readdressScript = `echo $2 >/etc/rented-address; ip address add $2/32 dev eth0
for manager in systemd-networkd:/etc/systemd/network/10-eth0.network NetworkManager:/etc/NetworkManager/system-connections/eth0.nmconnection; do
  [ -e ${manager#*:} ] || continue
  sed -i "s|=$1/32|=$2/32|" ${manager#*:}; grep -qF "=$2/32" ${manager#*:}; systemctl restart ${manager%:*}
done
ip address delete $1/32 dev eth0 || [ -z "$(ip -o address show to $1/32)" ]`
)

// FreshAddress returns an address for MoveTo that no host has had.
func (h *Host) FreshAddress() string {
	h.network.hosts++
	return h.subnet.address(firstHostByte + h.network.hosts - 1)
}

// MoveTo gives a running rented host another address, as its provider would. It keeps that after a reboot. Hosts can swap their addresses.
func (h *Host) MoveTo(ctx context.Context, address string) error {
	n, former := h.network, h.Address
	h.Address = address
	return dockerAll(ctx,
		[]string{"exec", h.container(), "sh", "-ec", readdressScript, "sh", former, address},
		[]string{"exec", n.router(), "sh", "-ec", rerouteScript, "sh", h.subnet.address(gatewayByte), former, address},
		[]string{
			"run", "--rm", "--pull=never", "--label", n.label(), "--network=host", "--userns=host", "--cap-add=NET_ADMIN", image,
			"ip", "route", "replace", address + "/32", "via", n.address(gatewayByte), "src", n.address(1),
		})
}

// WithAddress returns the state that a host would have had with another address.
func (s State) WithAddress(former, next string) State {
	word, changed := regexp.MustCompile(`\b`+regexp.QuoteMeta(former)+`\b`), State{}
	for _, line := range s {
		changed = append(changed, word.ReplaceAllString(line, next))
	}
	slices.Sort(changed)
	return changed
}
