// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// endpointProblem is a problem with spec.controlPlaneEndpoint.
type endpointProblem string

const (
	// endpointIncomplete means that the host or the port is missing.
	endpointIncomplete endpointProblem = "Incomplete"
	// endpointNotProvided means that nothing answers there, and that the infrastructure provides no endpoint.
	endpointNotProvided endpointProblem = "NotProvided"
	// endpointDiffers means that nothing answers there, and that the provided endpoint is another one.
	endpointDiffers endpointProblem = "Differs"
)

// endpointState compares spec.controlPlaneEndpoint with the endpoint of the infrastructure, or else of the
// control plane.
type endpointState struct {
	// provided is invalid if neither object has an endpoint. provider is the object that has it.
	provided clusterv1.APIEndpoint
	provider string
	// problem is empty if the cluster is reachable: the user's own load balancer or DNS name leads to it then.
	problem endpointProblem
}

func newEndpointState(s state) endpointState {
	var endpoint endpointState
	provisioned := s.infrastructure != nil && s.infrastructure.Provisioned()
	if provisioned {
		endpoint.provided.Host, endpoint.provided.Port = s.infrastructure.Endpoint()
		endpoint.provider = s.infrastructure.GetKind() + " " + s.infrastructure.GetName()
	}
	if !endpoint.provided.IsValid() && s.controlPlane != nil {
		endpoint.provided.Host, endpoint.provided.Port = s.controlPlane.Endpoint()
		endpoint.provider = s.controlPlane.GetKind() + " " + s.controlPlane.GetName()
	}
	switch given := s.Cluster.Spec.ControlPlaneEndpoint; {
	case given.IsZero():
	case !given.IsValid():
		endpoint.problem = endpointIncomplete
	case s.Connection.Connected:
	case endpoint.provided.IsValid() && !sameEndpoint(given, endpoint.provided):
		endpoint.problem = endpointDiffers
	case !endpoint.provided.IsValid() && provisioned:
		endpoint.problem = endpointNotProvided
	}
	return endpoint
}

// applyEndpoint copies the provided endpoint to the Cluster once. It completes a user's host or port, but never
// replaces it.
func applyEndpoint(s state) plan.Action {
	given, provided := s.Cluster.Spec.ControlPlaneEndpoint, s.endpoint.provided
	completed := clusterv1.APIEndpoint{Host: cmp.Or(given.Host, provided.Host), Port: cmp.Or(given.Port, provided.Port)}
	if given.IsValid() || !provided.IsValid() || !sameEndpoint(provided, completed) {
		return nil
	}
	intent := plan.IntentFor(kind, s.Cluster)
	intent.Object["spec"] = map[string]any{"controlPlaneEndpoint": map[string]any{"host": provided.Host, "port": int64(provided.Port)}}
	return plan.Apply{Object: intent, Aspect: "endpoint", Reason: "its provider reports it"}
}

// sameEndpoint treats fd00::1 and fd00:0::1 as equal, and ignores the case of names.
func sameEndpoint(a, b clusterv1.APIEndpoint) bool {
	one, errOne := netip.ParseAddr(a.Host)
	other, errOther := netip.ParseAddr(b.Host)
	if errOne == nil && errOther == nil {
		return one.Unmap() == other.Unmap() && a.Port == b.Port
	}
	return strings.EqualFold(strings.TrimSuffix(a.Host, "."), strings.TrimSuffix(b.Host, ".")) && a.Port == b.Port
}

// checkEndpoint reports a problem with the endpoint once the grace period of the connection is over.
func checkEndpoint(s state) (decided plan.Decision, ok bool) {
	switch {
	case s.endpoint.problem == "":
		return decided, true
	case s.endpoint.problem == endpointIncomplete:
		return plan.Block("InvalidEndpoint", endpointMessage(s)), false
	case s.controlPlaneInitialized && !s.connectionGraceEnd.IsZero():
		return decided, true
	}
	// A name may lead to the provided endpoint, and an address may be the only one.
	if _, err := netip.ParseAddr(s.Cluster.Spec.ControlPlaneEndpoint.Host); err != nil || s.endpoint.problem == endpointNotProvided {
		return plan.Wait("EndpointDiffers", endpointMessage(s)), false
	}
	return plan.Block("EndpointDiffers", endpointMessage(s)), false
}

// endpointMessage explains the endpoint's problem and the fix.
func endpointMessage(s state) string {
	given := s.Cluster.Spec.ControlPlaneEndpoint
	current, provided := endpointText(given), endpointText(s.endpoint.provided)
	switch s.endpoint.problem {
	case endpointIncomplete:
		text := fmt.Sprintf("spec.controlPlaneEndpoint has host %s and no port: add the port", given.Host)
		if given.Host == "" {
			text = fmt.Sprintf("spec.controlPlaneEndpoint has port %d and no host: add the host", given.Port)
		}
		if s.endpoint.provided.IsValid() {
			text += fmt.Sprintf(", or remove controlPlaneEndpoint to use %s, which %s provides", provided, s.endpoint.provider)
		}
		return text
	case endpointNotProvided:
		return fmt.Sprintf("nothing answers at spec.controlPlaneEndpoint, %[1]s, and %[2]s %[3]s provides no endpoint: make %[1]s lead to the control-plane Machines",
			current, s.infrastructure.GetKind(), s.infrastructure.GetName())
	default:
		return fmt.Sprintf("nothing answers at spec.controlPlaneEndpoint, %[1]s, and %[2]s provides %[3]s: make %[1]s lead there, or set spec.controlPlaneEndpoint to %[3]s",
			current, s.endpoint.provider, provided)
	}
}

func endpointText(endpoint clusterv1.APIEndpoint) string {
	return bootstrap.Endpoint(endpoint.Host, endpoint.Port)
}
