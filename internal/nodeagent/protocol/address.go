// SPDX-License-Identifier: Apache-2.0

package protocol

import "net/netip"

// AddressFolder exists from the first change for a new address until the Node reports that address.
const AddressFolder = "/var/lib/slipway/host/address"

// Address is the input of "address apply".
type Address struct {
	// Node is the new address of this host.
	Node netip.Addr
	// Endpoint is the host of the cluster's endpoint. If that is the former address, the API server's certificate keeps it.
	Endpoint string
	// ControlPlanes are the addresses at which the agent looks for the other etcd members.
	ControlPlanes []netip.Addr
}
