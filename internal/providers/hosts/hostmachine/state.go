// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

var machineKind = clusterv1.GroupVersion.WithKind("Machine")

func holdsActiveClaim(s Snapshot) bool {
	return hosts.Holds(s.HostMachine, s.Host) && s.Host.Spec.Claim.Phase == hostsv1.ClaimActive
}

// hostForgotClaim reports whether the host has the machine's claim file and its Host has no claim, as after kubectl replace.
func hostForgotClaim(s Snapshot) bool {
	return s.Host != nil && s.Host.Spec.Claim == nil && s.Host.Status.ForeignClaimID == s.HostMachine.Spec.Claim.ID
}

// bootstrapped reports whether the bootstrap has succeeded, which is permanent.
func bootstrapped(machine *hostsv1.HostMachine) bool {
	return conditions.HasStatus(machine.Status.Conditions, infrav1.BootstrapCompletedCondition, metav1.ConditionTrue)
}

// bootstrapPhase is empty if the phase is unknown.
func bootstrapPhase(s Snapshot) cloudconfig.Phase {
	switch {
	case bootstrapped(s.HostMachine):
		return cloudconfig.Succeeded
	case s.HostMachine.Spec.ProviderID == "":
		return cloudconfig.NotStarted
	case s.Progress == nil || s.Progress.ClaimID != s.HostMachine.Spec.Claim.ID:
		return ""
	case !s.Progress.Installed:
		return cloudconfig.NotStarted
	}
	return s.Progress.Bootstrap.Phase
}

func isUnreachable(host *hostsv1.Host) bool {
	return conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse)
}

func hasHostCluster(cluster *clusterv1.Cluster) bool {
	ref := cluster.Spec.InfrastructureRef
	return ref.Kind == hostsv1.HostClusterKind && ref.APIGroup == hostsv1.GroupVersion.Group
}

// nodesLeadEndpoint reports whether the endpoint is a name, or an address that its control plane has lost.
func nodesLeadEndpoint(s Snapshot) bool {
	return s.HostCluster != nil && (s.HostCluster.Spec.EndpointType == hostsv1.EndpointName || len(s.HostCluster.Status.APIServers) > 0)
}

func infrastructureProvisioned(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false)
}

func controlPlaneInitialized(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

// startedControlPlane reports whether a HostMachine is a control plane whose bootstrap has begun.
func startedControlPlane(machine hostsv1.HostMachine) bool {
	_, controlPlane := machine.Labels[clusterv1.MachineControlPlaneLabel]
	return controlPlane && ptr.Deref(machine.Status.Initialization.Provisioned, false)
}

// need returns the machine's requirements. In the cluster of another provider, that provider serves the endpoint.
func need(s Snapshot) hosts.Need {
	infrastructure := hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointLoadBalancer}
	if s.HostCluster != nil {
		infrastructure = s.HostCluster.Spec
	}
	wanted := hosts.NeedOf(s.Cluster, infrastructure, s.HostMachine.Spec.HostMachineSettings, machines.IsControlPlane(s.Machine), s.Machine.Spec.FailureDomain)
	wanted.Files = s.NeedsFiles
	return wanted
}

// successorNeed is need for the machine that a repair creates.
func successorNeed(s Snapshot) hosts.Need {
	s.NeedsFiles = s.SuccessorNeedsFiles
	return need(s)
}

func on(s Snapshot) operations.On {
	return operations.OnHost(plan.RefTo(hosts.MachineKind, s.HostMachine), s.Host)
}
