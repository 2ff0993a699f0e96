// SPDX-License-Identifier: Apache-2.0

package moveprobe

import (
	"net"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/probe"
)

// questionFor asks only for the parts of a cluster that exist, so that it can move while it is created.
func questionFor(destination move.Destination) probe.Question {
	cluster, infrastructure := destination.Cluster, destination.Infrastructure
	question := probe.Question{Namespace: cluster.GetNamespace(), Name: cluster.GetName(), Provider: ProviderOf(infrastructure)}
	question.Needs, question.Unmanaged = destination.Needs, destination.Unmanaged
	if question.Provider == probe.Docker {
		question.ManagementID = infrastructure.GetAnnotations()[clusterv1.ManagementIDAnnotation]
		question.LoadBalancer = hasReached(cluster, "infrastructureProvisioned") || hasReached(infrastructure, "provisioned")
	}
	host, _, _ := unstructured.NestedString(cluster.Object, "spec", "controlPlaneEndpoint", "host")
	port, _, _ := unstructured.NestedInt64(cluster.Object, "spec", "controlPlaneEndpoint", "port")
	serves := host != "" && port != 0 && hasReached(cluster, "controlPlaneInitialized") && !clustertree.ThroughSSH(infrastructure) // Needs has its SSH servers
	// The listener of a cluster in memory moves with it.
	address := net.JoinHostPort(host, strconv.FormatInt(port, 10))
	if serves && question.Provider != probe.Memory {
		question.Endpoint = address
	} else if serves && question.Unmanaged {
		question.Listener = address
	}
	if servers := apiServers(infrastructure, port); question.Endpoint != "" && len(servers) > 0 { // a name may have no DNS record
		question.Endpoint, question.Substitutes = servers[0], servers[1:]
	}
	return question
}

func apiServers(infrastructure *unstructured.Unstructured, port int64) (addresses []string) {
	var hostCluster hostsv1.HostCluster
	if ProviderOf(infrastructure) == probe.Hosts && runtime.DefaultUnstructuredConverter.FromUnstructured(infrastructure.Object, &hostCluster) == nil {
		for _, server := range hostCluster.Status.APIServers {
			addresses = append(addresses, net.JoinHostPort(server.Address, strconv.FormatInt(port, 10)))
		}
	}
	return addresses
}

func hasReached(object *unstructured.Unstructured, step string) bool {
	reached, _, _ := unstructured.NestedBool(object.Object, "status", "initialization", step)
	return reached
}

// ProviderOf returns the built-in provider of an infrastructure cluster, which may be nil; empty for others.
func ProviderOf(infrastructure *unstructured.Unstructured) probe.Provider {
	if infrastructure == nil {
		return ""
	}
	switch infrastructure.GroupVersionKind().GroupKind() {
	case schema.GroupKind{Group: hostsv1.GroupVersion.Group, Kind: "HostCluster"}:
		return probe.Hosts
	case schema.GroupKind{Group: infrav1.GroupVersion.Group, Kind: "DockerCluster"}:
		return probe.Docker
	case schema.GroupKind{Group: infrav1.GroupVersion.Group, Kind: "DevCluster"}:
		if _, inMemory, _ := unstructured.NestedMap(infrastructure.Object, "spec", "backend", "inMemory"); inMemory {
			return probe.Memory
		}
		return probe.Docker
	}
	return ""
}
