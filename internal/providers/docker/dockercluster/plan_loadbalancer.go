// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"cmp"
	"fmt"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// planLoadBalancer creates, starts and configures the load balancer. It is ready when there is nothing to do.
func planLoadBalancer(s state) (decided plan.Decision, ready bool) {
	if s.ownsBalancer && s.balancer.State == containers.StatePaused {
		return plan.Block("ContainerPaused", fmt.Sprintf("the load balancer is paused; resume it with: docker unpause %s", s.balancer.Name)), false
	}
	// An invalid template must not keep the load balancer from running with its previous configuration.
	if s.ownsBalancer && !s.balancer.NeverStarted() && !s.balancer.Running() {
		return startLoadBalancer(s), false
	}
	if !s.Template.OK() {
		return invalidConfig(s, s.Template.Err+"; create it, or correct "+s.Kinds.FieldPath(templateField)), false
	}
	config, backends, err := desiredConfig(s)
	if err != nil {
		return invalidConfig(s, err.Error()+"; correct the ConfigMap that "+s.Kinds.FieldPath(templateField)+" names"), false
	}
	if s.ImageError != "" && s.balancer.TakenBy == "" {
		blocked := plan.Block(cmp.Or(s.ImageReason, nodeimages.UnavailableReason), s.ImageError).RecheckAt(s.Now.Add(imageRecheck))
		return nodeimages.UnlessBuilt(blocked, s.Cluster, lifecycle.Created(s.DockerCluster).Time, s.Now), false
	}
	endpointFirst := hasDefaultBalancer(s) && s.DockerCluster.Spec.ControlPlaneEndpoint == (infrav1.APIEndpoint{}) &&
		s.Cluster.Spec.ControlPlaneEndpoint.Host == ""
	switch {
	case endpointFirst && isReserved(s) && !s.balancer.MustMove:
		return planEndpoint(s)
	case !s.ownsBalancer || s.balancer.NeverStarted():
		// CreateLoadBalancer reports the owner of a name that is taken.
		return changeLoadBalancer(operations.CreateLoadBalancer{ManagementID: s.id, Ref: s.target, Backends: backends, Spec: containers.LoadBalancerSpec{
			Cluster: s.clusterKey, OwnerUID: string(lifecycle.FirstUID(s.DockerCluster)), Image: loadBalancerImage(s.DockerCluster),
			Config: config, Address: desiredAddress(s), HadAddress: isEndpointManaged(s), ReserveOnly: endpointFirst && !s.balancer.Exists,
		}}), false
	case s.balancer.ConfigDigest != containers.ConfigDigest(config):
		update := operations.UpdateLoadBalancer{ManagementID: s.id, Ref: s.target, Cluster: s.clusterKey, Config: config, Backends: backends}
		return changeLoadBalancer(update), false
	default:
		return plan.Decision{}, true
	}
}

// hasDefaultBalancer reports whether no image or template of the user can keep the load balancer from starting.
func hasDefaultBalancer(s state) bool {
	return loadBalancerImage(s.DockerCluster) == "" && s.Template.OK() && s.Template.Value == ""
}

// isReserved reports whether the load balancer has its address and is about to start. Machines are created meanwhile, and only their
// bootstrap waits for it.
func isReserved(s state) bool {
	return hasDefaultBalancer(s) && s.ownsBalancer && s.balancer.NeverStarted() && s.balancer.Address.IsValid() && s.balancer.EngineError == ""
}

// startLoadBalancer starts a stopped load balancer, after a pause if its last run was short.
func startLoadBalancer(s state) plan.Decision {
	restart := s.balancer.RestartTime(s.Now)
	if !restart.After(s.Now) {
		return changeLoadBalancer(operations.StartLoadBalancer{ManagementID: s.id, Ref: s.target, Cluster: s.clusterKey})
	}
	when := " soon after its start and will be restarted after a pause"
	if s.balancer.State == containers.StateRestarting {
		when = ", and the container engine is about to restart it"
	}
	return plan.Wait("ContainerStops", fmt.Sprintf("the load balancer stopped with exit code %d%s; see \"docker logs %s\"",
		s.balancer.ExitCode, when, s.balancer.Name)).RecheckAt(restart)
}

func changeLoadBalancer(operation plan.Operation) plan.Decision {
	return plan.Act("BalancingLoad", "", operate(operation, "it routes clients to the control plane"))
}

func invalidConfig(s state, message string) plan.Decision {
	return plan.Block("InvalidLoadBalancerConfig", message).RecheckAt(s.Now.Add(templateRecheck))
}

// loadBalancerImage returns the image set in the DockerCluster; empty for the default.
func loadBalancerImage(cluster *infrav1.DockerCluster) string {
	meta := cluster.Spec.LoadBalancer.ImageMeta
	if meta == (infrav1.ImageMeta{}) {
		return ""
	}
	return containers.LoadBalancerImage(meta.ImageRepository, meta.ImageTag)
}

// desiredConfig returns the load balancer's configuration and descriptions of its backends.
func desiredConfig(s state) (config string, descriptions []string, err error) {
	backends := desiredBackends(s)
	for _, backend := range backends {
		descriptions = append(descriptions, describeBackend(backend))
	}
	config, err = containers.HAProxyConfigAt(frontendPort(s), s.Template.Value, backends)
	return config, descriptions, err
}

func describeBackend(backend containers.Backend) string {
	text := fmt.Sprintf("%s at %s:%d", backend.Name, backend.Address, backend.Port)
	if backend.Weight != nil {
		text += fmt.Sprintf(" with weight %d", *backend.Weight)
	}
	if backend.Backup {
		text += " as a backup"
	}
	return text
}
