// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"slices"

	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// settingsProblem returns the first setting that kubeadm would refuse on a new machine, or that would stop etcd.
func settingsProblem(s *state, step bootstrap.Step) error {
	endpoint, network := fixed.Endpoint(s.Cluster), fixed.Network(s.Cluster)
	problem := bootstrap.Check("spec.kubeadmConfigSpec", bootstrap.Input{
		Spec: s.ControlPlane.Spec.KubeadmConfigSpec, Step: step, KubernetesVersion: s.ControlPlane.Spec.Version,
		ControlPlaneEndpoint: bootstrap.Endpoint(endpoint.Host, endpoint.Port), OnHost: hardening.OnHosts(s.Cluster),
		Network: bootstrap.Network{
			PodCIDRs: network.Pods.CIDRBlocks, ServiceCIDRs: network.Services.CIDRBlocks, ServiceDomain: network.ServiceDomain,
		},
	})
	if problem == nil {
		return quotaProblem(s)
	}
	return plan.RedactError(problem, plan.LiveObject(kind, s.ControlPlane))
}

// refuseInvalidJoins blocks a decision that creates a Machine which could not join. Other decisions continue, so that an
// invalid change does not stop the care for the existing Machines.
func refuseInvalidJoins(s *state, decision plan.Decision) plan.Decision {
	creates := slices.ContainsFunc(decision.Actions, func(action plan.Action) bool {
		return action.Verb() == "create" && action.Target().Kind == machineKind.Kind
	})
	if !s.initialized || !creates {
		return decision
	}
	if len(s.active) < s.replicas {
		s = s.asRunning()
	}
	return *cmp.Or(refuseSettings(s), &decision)
}

// refuseSettings returns nil if a Machine of an initialized control plane can get the settings.
func refuseSettings(s *state) *plan.Decision {
	if problem := settingsProblem(s, bootstrap.JoinControlPlane); problem != nil {
		return new(plan.Block("InvalidSpec", problem.Error()))
	}
	return nil
}
