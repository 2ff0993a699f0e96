// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"fmt"
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// handoverHook stays until the load balancer sends no new connections here, and the API server has stopped gracefully, which makes its
// clients reconnect to another machine.
const handoverHook quorum.Hook = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/slipway-docker"

// loadBalancerRecheck is the interval for checking whether the load balancer has removed the machine. There is no
// event for that.
const loadBalancerRecheck = time.Second

// addHandoverHook returns the action that adds the hook to the Machine of a bootstrapped control plane.
func addHandoverHook(s state) (hook plan.Action, needed bool) {
	if !s.bootstrapped {
		return nil, false
	}
	return handoverHook.Add(s.Machine, "so that its API server stops gracefully before its etcd member is removed")
}

// planHandover decides the next actions while the Machine is terminating and the DockerMachine is not.
func planHandover(s state) plan.Decision {
	if isNeededBySuccessor(s) {
		return restartContainer(s, "its Machine is being deleted, and no other control plane serves yet")
	}
	if hasStuckJoin(s) {
		stop := operations.StopBootstrap{ManagementID: s.id, Ref: s.target, Machine: s.key}
		return plan.Act("MachineDeleting", "", operate(stop, "its Machine failed its health check and is being deleted"))
	}
	handover := quorum.Handover{
		Hook: handoverHook, Cluster: s.Cluster, Machine: s.Machine, Others: s.OtherControlPlanes, Operation: operations.StopAPIServer{}, LastFailure: s.LastFailure,
		Bootstrapped: s.bootstrapped,
	}
	if s.Container.OK() && !s.running {
		handover.Impossible = "its container does not run"
	}
	if hold := handover.Hold(); hold != nil {
		return *hold
	}
	if !s.Container.OK() {
		return plan.Wait("ContainerEngineUnavailable", s.Container.Err).RecheckAt(s.Now.Add(engineRecheck))
	}
	if !s.RemovedFromLoadBalancer.OK() || !s.RemovedFromLoadBalancer.Value {
		return waitForLoadBalancer(s)
	}
	return plan.Act("HandingOver", "",
		operate(operations.StopAPIServer{ManagementID: s.id, Ref: s.target, Machine: s.key}, "its clients must reconnect to another control plane"),
		handoverHook.Remove(s.Machine, "its API server has stopped"))
}

// hasStuckJoin reports whether only the end of the bootstrap lets the control plane replace a failed Machine. It keeps the host while
// kubeadm may still add a member to etcd.
func hasStuckJoin(s state) bool {
	return s.phase == cloudconfig.Running && machines.HasControlPlaneHook(s.Machine) && machines.RemediationRequested(s.Machine) &&
		!s.Machine.Status.NodeRef.IsDefined()
}

// isNeededBySuccessor reports whether the container has stopped and the control plane still needs it: no other
// machine serves, and none can join before etcd has replicated this machine's data.
func isNeededBySuccessor(s state) bool {
	return s.stopped && s.bootstrapped && machines.IsControlPlane(s.Machine) && machines.HasControlPlaneHook(s.Machine) &&
		s.OtherControlPlanes == 0 && s.Cluster != nil && s.Cluster.DeletionTimestamp == nil
}

// waitForLoadBalancer waits until the load balancer sends no new connections to the machine. It is Blocked if that needs
// the user.
func waitForLoadBalancer(s state) plan.Decision {
	const routed = "the load balancer still sends clients to this machine"
	if problem, blocked := routingProblem(s); blocked {
		return plan.Block("WaitingForLoadBalancer", routed+": "+problem).RecheckAt(s.Now.Add(engineRecheck))
	}
	if !s.RemovedFromLoadBalancer.OK() {
		return plan.Wait("WaitingForLoadBalancer", "unknown whether "+routed+": "+s.RemovedFromLoadBalancer.Err).RecheckAt(s.Now.Add(engineRecheck))
	}
	return plan.Wait("WaitingForLoadBalancer", routed).RecheckAt(s.Now.Add(loadBalancerRecheck))
}

// routingProblem reports whether the load balancer will not remove the machine until the user acts, and why.
func routingProblem(s state) (problem string, blocked bool) {
	if s.DockerCluster != nil {
		if block := outcomes.BlockIn(s.DockerCluster.Status.Conditions); block != nil {
			return fmt.Sprintf("%s %s is blocked: %s", s.Kinds.ClusterGVK().Kind, s.DockerCluster.Name, block.Message), true
		}
	}
	if slices.ContainsFunc(s.Successors, bootstrapped) {
		return "", false
	}
	// The load balancer routes only to machines that completed their bootstrap.
	for _, successor := range s.Successors {
		completed := conditions.Find(successor.Status.Conditions, infrav1.BootstrapCompletedCondition)
		if block := outcomes.BlockIn(successor.Status.Conditions); block != nil && completed != nil && completed.Reason == infrav1.FailedReason {
			return fmt.Sprintf("the bootstrap of %s %s, which would replace it, failed: %s", s.kind.Kind, successor.Name, block.Message), true
		}
	}
	return "", false
}
