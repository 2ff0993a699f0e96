// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"k8s.io/apimachinery/pkg/types"
)

// Key is the namespace and name of an object of the management cluster. Labels hold its String, "namespace/name".
type Key = types.NamespacedName

// Role is the purpose of a container and the value of LabelRole.
type Role string

// The container roles.
const (
	RoleControlPlane Role = "control-plane"
	RoleWorker       Role = "worker"
	RoleLoadBalancer Role = "load-balancer"
)

// Labels on all containers, volumes and networks that the Docker provider creates.
const (
	// LabelManagementCluster holds the ID of the management cluster that created the cluster. It stays after a move.
	LabelManagementCluster = "slipway.dev/management-cluster"
	// LabelCluster holds "namespace/name" of the DockerCluster's Cluster.
	LabelCluster = "slipway.dev/cluster"
	// LabelMachine holds "namespace/name" of the DockerMachine, on node containers and their volumes.
	LabelMachine = "slipway.dev/machine"
	// LabelRole holds the role of a container, such as control-plane, worker or load-balancer.
	LabelRole = "slipway.dev/role"
	// LabelUID holds the UID of the owner, which distinguishes it from later objects of the same name.
	LabelUID = "slipway.dev/uid"
	// LabelAddress holds the container's fixed IPv4 address on our network. The engine reports addresses of running
	// containers only, and stopped ones must keep theirs.
	LabelAddress = "slipway.dev/address"
	// LabelIPFamilies on a machine of a cluster with IPv6 lists the cluster's IP families, the primary one first, such as "IPv6,IPv4".
	LabelIPFamilies = "slipway.dev/ip-families"
	// LabelFailureDomain holds the machine's failure domain, if any.
	LabelFailureDomain = "slipway.dev/failure-domain"
	// LabelIsolated is "true" on a network without a route out of the host.
	LabelIsolated = "slipway.dev/isolated"

	// LabelNetwork is set on node images built by Slipway, and so on their containers. It holds the version of the
	// included image of the pod network's agent.
	LabelNetwork = "slipway.dev/network"

	// labelProbe marks the temporary network that is created to find a free subnet.
	labelProbe = "slipway.dev/probe"

	// Labels used by kind, so that tools that look for kind's nodes find ours.
	labelKindCluster     = "io.x-k8s.kind.cluster"
	labelKindRole        = "io.x-k8s.kind.role"
	kindRoleLoadBalancer = "external-load-balancer"
)

const (
	// maxHostname is the longest host name. The container's name is also the host name and the Node's name.
	maxHostname = 63
	// hashLength is the length of shortHash: 30 bits.
	hashLength = 6
)

// shortHash returns a short hash in lower-case letters and digits.
func shortHash(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:]))[:hashLength]
}

// NamespaceHash is part of the names of all containers of one namespace of one management cluster, so that other
// namespaces and management clusters can use the same names on one host.
func NamespaceHash(managementID, namespace string) string {
	return shortHash("realm", managementID, namespace)
}

// MachineName returns the name of a machine's container, host and Node: "<machine>-<namespace hash>". Names that are
// too long or not valid as host names are shortened, with invalid characters replaced by "-" and a hash of the full
// name added: "<shortened>-<name hash>-<namespace hash>". The result has at most 63 characters: lower-case letters,
// digits and "-".
func MachineName(managementID string, machine Key) string {
	realm := NamespaceHash(managementID, machine.Namespace)
	return hostLabel(machine.Name, maxHostname-1-len(realm)) + "-" + realm
}

// LoadBalancerName returns the name of a cluster's load balancer: "<cluster>-<namespace hash>-lb", shortened as in
// MachineName. The suffix avoids conflicts with a machine called "demo-lb", since no machine's container name ends in
// "-lb".
func LoadBalancerName(managementID string, cluster Key) string {
	realm := NamespaceHash(managementID, cluster.Namespace)
	return hostLabel(cluster.Name, maxHostname-1-len(realm)-len("-lb")) + "-" + realm + "-lb"
}

// NetworkName returns the name of the management cluster's network. One network per host could not be deleted safely,
// because another management cluster may be about to use it; one per cluster would exhaust the engine's subnets after
// about thirty.
func NetworkName(managementID string) string {
	return "slipway-" + shortHash("network", managementID)
}

// VolumeName returns the name of the volume mounted at /var of a machine's container.
func VolumeName(managementID string, machine Key) string {
	return MachineName(managementID, machine) + "-var"
}

// ProviderID returns the provider ID of a machine with this container name. Existing tools expect four slashes:
// region and zone are empty.
func ProviderID(containerName string) string {
	return "docker:////" + containerName
}

// hostLabel converts a name to a valid host name of at most limit characters.
func hostLabel(name string, limit int) string {
	clean := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '-':
			return r
		case r >= 'A' && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '-'
	}, name)
	clean = strings.Trim(clean, "-")
	if clean == name && len(name) <= limit {
		return name
	}
	full := shortHash("name", name)
	if room := limit - 1 - len(full); len(clean) > room {
		clean = strings.TrimRight(clean[:room], "-")
	}
	if clean == "" {
		return full
	}
	return clean + "-" + full
}

// MachineName returns the name of the machine's container, host and Node; see the function MachineName.
func (c *Client) MachineName(machine Key) string { return MachineName(c.managementID, machine) }

// LoadBalancerName returns the name of the cluster's load balancer container.
func (c *Client) LoadBalancerName(cluster Key) string {
	return LoadBalancerName(c.managementID, cluster)
}

// NetworkName returns the name of this management cluster's network.
func (c *Client) NetworkName() string { return NetworkName(c.managementID) }

// labels returns the labels for a new object of a cluster.
func (c *Client) labels(cluster Key, role Role, uid string) map[string]string {
	labels := map[string]string{
		LabelManagementCluster: c.managementID,
		LabelCluster:           cluster.String(),
		LabelRole:              string(role),
		labelKindCluster:       cluster.Name,
		labelKindRole:          string(role),
	}
	if role == RoleLoadBalancer {
		labels[labelKindRole] = kindRoleLoadBalancer
	}
	if uid != "" {
		labels[LabelUID] = uid
	}
	return labels
}

// parseKey parses "namespace/name" from a label.
func parseKey(value string) Key {
	namespace, name, found := strings.Cut(value, "/")
	if !found {
		return Key{}
	}
	return Key{Namespace: namespace, Name: name}
}
