// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// planEndpoint publishes the load balancer's address as the endpoint. It is ready when clients reach the load balancer
// there.
func planEndpoint(s state) (decided plan.Decision, ready bool) {
	if given := s.DockerCluster.Spec.ControlPlaneEndpoint; given != (infrav1.APIEndpoint{}) {
		if isEndpointMismatched(s) {
			return plan.Block(operations.EndpointNotAvailableReason, endpointMismatchMessage(s)), false
		}
		if isEndpointIncomplete(s) {
			return completeEndpoint(s, given), false
		}
		return plan.Decision{}, true
	}
	if isClusterEndpointMismatched(s) {
		// Machines would be created for the wrong endpoint, so the cluster waits for the correction.
		endpoint := s.Cluster.Spec.ControlPlaneEndpoint
		return plan.Block(operations.EndpointNotAvailableReason, fmt.Sprintf(
			"spec.controlPlaneEndpoint of Cluster %s is %s, where machines cannot reach the load balancer at %s: set it to that address, or remove it",
			s.Cluster.Name, bootstrap.Endpoint(endpoint.Host, endpoint.Port), bootstrap.Endpoint(s.balancer.Address.String(), int32(s.balancer.Port)))), false
	}
	intent := plan.IntentFor(s.kind, s.DockerCluster)
	intent.Object["spec"] = s.Kinds.SpecWith("controlPlaneEndpoint", map[string]any{
		"host": s.balancer.Address.String(), "port": int64(s.balancer.Port),
	})
	return plan.Act("SettingEndpoint", "", plan.Apply{Object: intent, Reason: "it is the load balancer's address"}), false
}

// isEndpointIncomplete reports whether the host or the port is missing, and the Cluster has no endpoint of its own.
func isEndpointIncomplete(s state) bool {
	given := s.DockerCluster.Spec.ControlPlaneEndpoint
	return (given.Host == "" || given.Port == 0) && (s.Cluster == nil || !s.Cluster.Spec.ControlPlaneEndpoint.IsValid())
}

// frontendPort returns the port on which the load balancer listens. The port of an endpoint with another host is that of the user's own proxy.
func frontendPort(s state) int {
	given := s.DockerCluster.Spec.ControlPlaneEndpoint
	host := s.endpoint
	if given.Host == "" && s.Cluster != nil && s.Cluster.Spec.ControlPlaneEndpoint.Port == given.Port {
		host = parseAddress(s.Cluster.Spec.ControlPlaneEndpoint.Host) // kubectl replace removes the host, and the nodes still use the port
	}
	isOwn := isEndpointIncomplete(s) || host.IsValid() && host == s.balancer.Address
	if !isOwn || given.Port == 0 || given.Port == containers.StatisticsPort {
		return containers.APIServerPort
	}
	return int(given.Port)
}

// completeEndpoint adds the host or the port that the user has left out.
func completeEndpoint(s state, given infrav1.APIEndpoint) plan.Decision {
	missing := map[string]any{"port": int64(s.balancer.Port)}
	if given.Host == "" {
		if given.Port == containers.StatisticsPort {
			return plan.Block(operations.EndpointNotAvailableReason, fmt.Sprintf(
				"spec.controlPlaneEndpoint.port is %d, where the load balancer serves its statistics: choose another port", given.Port))
		}
		missing = map[string]any{"host": s.balancer.Address.String()}
	}
	intent := plan.IntentFor(s.kind, s.DockerCluster)
	intent.Object["spec"] = map[string]any{"controlPlaneEndpoint": missing}
	return plan.Act("SettingEndpoint", "", plan.Apply{Object: intent, Reason: "it is the load balancer's address"})
}

// desiredAddress returns the load balancer's desired address, which applies if it is on the network: the
// DockerCluster's endpoint, else the Cluster's. The latter is set if the user chose it, or if the Cluster had an
// earlier DockerCluster whose endpoint its nodes still use.
func desiredAddress(s state) netip.Addr {
	if s.DockerCluster.Spec.ControlPlaneEndpoint != (infrav1.APIEndpoint{}) {
		return s.endpoint
	}
	return parseAddress(s.Cluster.Spec.ControlPlaneEndpoint.Host)
}

// isEndpointMismatched reports whether the endpoint must be the load balancer's address but is not: it is on the same
// network, or this controller has set it. Users may route any other endpoint to the load balancer themselves.
func isEndpointMismatched(s state) bool {
	if !s.endpoint.IsValid() || !s.balancer.Address.IsValid() || s.endpoint == s.balancer.Address {
		return false
	}
	return s.balancer.Subnet.Contains(s.endpoint) || isEndpointManaged(s)
}

func endpointMismatchMessage(s state) string {
	text := fmt.Sprintf("endpoint %s is not the load balancer's address %s, so clients do not reach the control plane: ", s.endpoint, s.balancer.Address)
	if !s.balancer.Subnet.Contains(s.endpoint) {
		return text + "the network was recreated with another subnet, which the cluster's nodes do not use; delete the cluster and create it again, " +
			"or restore it from a backup when no Docker network has the endpoint's subnet and no other cluster uses this network"
	}
	return text + fmt.Sprintf("free the endpoint's address if another container uses it, then delete the load balancer (docker rm -f %s); it is recreated at that address", s.balancer.Name)
}

// isClusterEndpointMismatched reports whether the endpoint set in the Cluster cannot work: only the load balancer could
// answer there, and it has another address. Users may route host names and addresses outside the network to the load
// balancer themselves.
func isClusterEndpointMismatched(s state) bool {
	endpoint := s.Cluster.Spec.ControlPlaneEndpoint
	address := parseAddress(endpoint.Host)
	if !address.IsValid() || !endpoint.IsValid() || !s.balancer.Address.IsValid() {
		return false
	}
	local := s.balancer.Subnet.Contains(address) || address.IsLoopback() || address.IsUnspecified()
	return local && (address != s.balancer.Address || int(endpoint.Port) != s.balancer.Port)
}

var endpointPath = fieldpath.MakePathOrDie("spec", "controlPlaneEndpoint", "host")

// isEndpointManaged reports whether this controller, not the user, has set the endpoint.
func isEndpointManaged(s state) bool {
	return slices.ContainsFunc(s.DockerCluster.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		if entry.Manager != plan.FieldManager(controllerNames[s.Kinds]) || entry.Subresource != "" || entry.FieldsV1 == nil {
			return false
		}
		var owned fieldpath.Set
		return owned.FromJSON(bytes.NewReader(entry.FieldsV1.GetRawBytes())) == nil && owned.Has(endpointPath)
	})
}
