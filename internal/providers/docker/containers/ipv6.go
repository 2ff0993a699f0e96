// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net/netip"
	"slices"
	"strings"
)

// IPv6Subnet contains the IPv6 addresses of all machines. The engine does not know it (ADR 76).
var IPv6Subnet = netip.MustParsePrefix("fd51:1b7a:c3e9::/64")

const familyIPv4, familyIPv6 = "IPv4", "IPv6"

// IPFamilies returns the value of LabelIPFamilies for a cluster's networks, those of Services first. It is empty without IPv6.
func IPFamilies(networks []string) string {
	var families []string
	for _, network := range networks {
		family := familyIPv4
		if strings.Contains(network, ":") {
			family = familyIPv6
		}
		if !slices.Contains(families, family) {
			families = append(families, family)
		}
	}
	if !slices.Contains(families, familyIPv6) {
		return ""
	}
	return strings.Join(families, ",")
}

// IPv6Address is invalid in a cluster without IPv6. It ends with the IPv4 address, which is unique and fixed.
func (m Machine) IPv6Address() netip.Addr {
	if m.Labels[LabelIPFamilies] == "" || !m.Address.Is4() {
		return netip.Addr{}
	}
	address := IPv6Subnet.Addr().As16()
	copy(address[12:], m.Address.AsSlice())
	return netip.AddrFrom16(address)
}

// NodeAddresses returns an address for each IP family of the machine's cluster, the primary one first.
func (m Machine) NodeAddresses() (addresses []string) {
	for family := range strings.SplitSeq(m.Labels[LabelIPFamilies], ",") {
		address := m.Address
		if family == familyIPv6 {
			address = m.IPv6Address()
		}
		addresses = append(addresses, address.String())
	}
	return addresses
}
