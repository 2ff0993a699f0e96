// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/util/json"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// This file has the effects of the classes that patches cannot express.

// Network returns the defaults of spec.clusterNetwork.
func Network(cluster *clusterv1.Cluster) clusterv1.ClusterNetwork {
	network := clusterv1.ClusterNetwork{
		Pods: clusterv1.NetworkRanges{CIDRBlocks: []string{PodCIDR}}, Services: clusterv1.NetworkRanges{CIDRBlocks: []string{ServiceCIDR}},
	}
	if ClassOf(cluster) == Hosts {
		if port, listens := listeningPort(valuesOf(cluster.Spec.Topology.Variables)); listens && port != fixed.DefaultPort {
			network.APIServerPort = port
		}
	}
	return network
}

// listeningPort returns the port of the endpoint, and whether the API servers themselves have to listen on it.
func listeningPort(values map[string]any) (port int32, listens bool) {
	number, _ := values["endpointPort"].(int64)
	if number < 0 || number > 65535 {
		return 0, false // the schema reports it
	}
	return cmp.Or(int32(number), fixed.DefaultPort), values["endpointType"] != string(hostsv1.EndpointLoadBalancer)
}

// HasNamedEndpoint reports whether a Cluster of the current class for hosts asks for an endpoint of the type Name.
func HasNamedEndpoint(cluster *clusterv1.Cluster) bool {
	return ClassOf(cluster) == Hosts && slices.ContainsFunc(cluster.Spec.Topology.Variables, func(variable clusterv1.ClusterVariable) bool {
		return variable.Name == "endpointType" && string(variable.Value.Raw) == strconv.Quote(string(hostsv1.EndpointName))
	})
}

// machineLabel matches the labels that a kubelet may not set, and that a Machine passes on to its Node.
var machineLabel = regexp.MustCompile(`^(node-role|([^/]+[.])?node-restriction)[.]kubernetes[.]io/`)

// MachineMetadata returns the labels that the Machines of a part of a Cluster get from its variables.
func MachineMetadata(cluster *clusterv1.Cluster, values map[string]any) clusterv1.ObjectMeta {
	labels := map[string]string{}
	given, _ := values["nodeLabels"].(map[string]any)
	for key, value := range given {
		if IsCurrent(cluster) && machineLabel.MatchString(key) {
			labels[key] = fmt.Sprint(value)
		}
	}
	return clusterv1.ObjectMeta{Labels: labels}
}

// YieldsToConfig reports whether a name is that of a flag which the class for containers drops if kubeletConfig has its field.
func YieldsToConfig(name any) bool {
	return name == "eviction-hard" || name == "image-gc-high-threshold"
}

// RepairLimit returns the number of unhealthy control planes up to which they are repaired: as many as etcd tolerates.
func RepairLimit(replicas int32) int32 { return max((replicas-1)/2, 1) }

func valuesOf(variables []clusterv1.ClusterVariable) map[string]any {
	values := map[string]any{}
	for _, variable := range variables {
		var value any
		if json.Unmarshal(variable.Value.Raw, &value) == nil {
			values[variable.Name] = value
		}
	}
	return values
}
