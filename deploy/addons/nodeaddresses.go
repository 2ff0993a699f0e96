// SPDX-License-Identifier: Apache-2.0

package addons

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"
)

//go:embed node-addresses.yaml
var nodeAddresses string

// NodeConfigKey is the key of NodeConfig in its ConfigMap.
const NodeConfigKey = "config.json"

// NodeConfig has the facts of the management cluster that the load balancer on the nodes' addresses needs.
type NodeConfig struct {
	Reserved []ReservedPorts `json:"reserved"`
	// Hosts are by their names, which the provider IDs of their Nodes contain.
	Hosts map[string]NodeHost `json:"hosts,omitempty"`
}

// ReservedPorts is a range of ports that no Service may have.
type ReservedPorts struct {
	Protocol string `json:"protocol"`
	First    int32  `json:"first"`
	Last     int32  `json:"last"`
	// Use completes "the nodes need the port for".
	Use string `json:"use"`
}

// NodeHost describes the SSH server of a node.
type NodeHost struct {
	// Address is empty unless it is an IP address of this host alone.
	Address string `json:"address,omitempty"`
	SSHPort int32  `json:"sshPort"`
}

// NodeAddresses returns the objects of the add-on load-balancer for the nodes' own addresses, in the order in which to apply them.
func NodeAddresses(config NodeConfig) string {
	// The policy has no parameters, because it must also work while their object is missing. The values of a map in CEL have one type.
	var ranges []string
	for _, r := range config.Reserved {
		ranges = append(ranges, fmt.Sprintf(`{'protocol': %q, 'first': '%d', 'last': '%d', 'use': %q}`, r.Protocol, r.First, r.Last, r.Use))
	}
	return strings.NewReplacer("RESERVED_PORTS", encode("["+strings.Join(ranges, ", ")+"]"), "CONFIGURATION", encode(encode(config))).Replace(nodeAddresses)
}

func encode(value any) string {
	encoded, _ := json.Marshal(value) // these types cause no error
	return string(encoded)
}
