// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

const (
	// engineRecheck is the retry interval while the container engine does not answer.
	engineRecheck = 5 * time.Second
	// templateRecheck is the interval for reading the user's HAProxy template, because ConfigMaps are not watched.
	templateRecheck = 15 * time.Second
	// imageRecheck is the interval for checking a missing image, in case its event was lost.
	imageRecheck  = time.Minute
	templateField = "loadBalancer.customHAProxyConfigTemplateRef"
)

var (
	controllerNames = map[conversion.Kinds]string{conversion.Docker: "dockercluster", conversion.Dev: "devcluster-docker"}
	clusterKind     = clusterv1.GroupVersion.WithKind("Cluster")
)

// Plan decides the next actions for a DockerCluster.
func Plan(snapshot Snapshot) plan.Plan[infrav1.DockerClusterStatus] {
	s := newState(snapshot)
	decided := decide(s)
	return plan.New(decided, status(s, decided.Outcome))
}

func decide(s state) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.DockerCluster); paused {
		return planPause(s, why)
	}
	if s.Custody.Elsewhere() && hasContainers(s) {
		return plan.Act("Claiming", "", takeCluster(s))
	}
	if s.DockerCluster.DeletionTimestamp != nil {
		return planDeletion(s)
	}
	if s.Cluster == nil {
		return plan.Wait("WaitingForCluster", fmt.Sprintf("no Cluster refers to this %s %s; create one with this object in spec.infrastructureRef",
			s.kind.Kind, lifecycle.Yet(ptr.Deref(s.DockerCluster.Status.Initialization.Provisioned, false))))
	}
	if decided, ready := planClaim(s); !ready {
		return decided
	}
	if !s.LoadBalancer.OK() || !s.Containers.OK() {
		return waitForEngine(s)
	}
	if decided, ready := planLoadBalancer(s); !ready {
		return decided
	}
	if decided, ready := planEndpoint(s); !ready {
		return decided
	}
	if len(s.ServiceAddresses) > 0 {
		return provideAddresses(s)
	}
	converged := plan.Converge(clusterv1.ProvisionedReason)
	if s.Template.Value != "" {
		converged = converged.RecheckAt(s.Now.Add(templateRecheck))
	}
	return converged
}

func waitForEngine(s state) plan.Decision {
	return plan.Block("ContainerEngineUnavailable", cmp.Or(s.LoadBalancer.Err, s.Containers.Err)).RecheckAt(s.Now.Add(engineRecheck))
}

func planDeletion(s state) plan.Decision {
	finish := lifecycle.Finish(s.kind, s.DockerCluster, s.Kinds.ClusterFinalizer(), "its load balancer is deleted")
	if !slices.Contains(s.DockerCluster.Finalizers, s.Kinds.ClusterFinalizer()) {
		return finish
	}
	if !s.LoadBalancer.OK() || !s.Containers.OK() {
		return waitForEngine(s)
	}
	if left := len(s.Machines); left > 0 {
		machine := s.Kinds.MachineGVK().Kind
		return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("waiting for the deletion of %s", plan.Pluralize(left, machine, machine+"s")))
	}
	if s.ownsBalancer {
		return plan.Act(clusterv1.DeletingReason, "", operate(
			operations.DeleteLoadBalancer{ManagementID: s.id, Ref: s.target, Cluster: s.balancer.Cluster, OwnerUID: s.balancer.OwnerUID},
			fmt.Sprintf("its %s is being deleted", s.kind.Kind)).Taking(plan.Elsewhere))
	}
	// Delete the network before the finalizer is removed: if this was the last cluster, nothing would do so later.
	// Clusters that are being created are not affected, because they create the network when they need it.
	network := operate(operations.DeleteUnusedNetwork{ManagementID: s.id, Ref: s.target}, "the last cluster that used it is deleted").Taking(plan.Nothing)
	finish.Actions = append([]plan.Action{network}, finish.Actions...)
	return finish
}

func operate(operation plan.Operation, reason string) plan.Operate {
	return plan.Operate{System: operations.System, Operation: operation, Reason: reason}
}

// invariants returns the violated invariants of a plan.
func invariants[Status any](s Snapshot, decided plan.Plan[Status]) []string {
	return operations.CheckManagementID(s.ManagementID, decided.Actions)
}
