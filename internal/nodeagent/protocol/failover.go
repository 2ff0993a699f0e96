// SPDX-License-Identifier: Apache-2.0

package protocol

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
)

const (
	// FailoverUnit runs on the control planes of clusters that have several.
	FailoverUnit = "slipway-failover.service"
	// APIUnit runs on all nodes of a cluster whose endpoint is a name.
	APIUnit = "slipway-api.service"
	// APIFolder exists while the host has that unit.
	APIFolder = "/var/lib/slipway/host/api"
	// APIApplied has the Digest of the APIServers in effect.
	APIApplied = APIFolder + "/applied"
	// APITable has the unit's rules in nftables.
	APITable = "slipway-api"
	// ModulesBeforeAPI lists the folders that /sys/module had before those rules, which usually precede the installation.
	ModulesBeforeAPI = APIFolder + "/modules"
)

// APIServers is the input of "api apply".
type APIServers struct {
	// Name and Port are the cluster's endpoint. Name is an address if the endpoint was that of a Host, which now has another.
	Name string
	Port uint16
	// Node is the address of this host, and Servers are the control planes.
	Node    netip.Addr
	Servers []netip.Addr
}

// Digest identifies the input.
func (a APIServers) Digest() string { return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, a))) }
