// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// handoverHook is this provider's pre-terminate hook. By contract, the control plane removes a machine's etcd member
// only after all other hooks are gone. Afterwards the machine's API server returns errors to connected clients. To
// avoid this, the hook stays until another machine serves, the load balancer sends no new connections here, and the
// API server has stopped gracefully, which makes its clients reconnect to the other machine.
const handoverHook = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/slipway-docker"

// maxHandoverAttempts limits attempts to stop the API server. If it does not respond, the deletion continues without
// a handover.
const maxHandoverAttempts = 3

// loadBalancerRecheck is the interval for checking whether the load balancer has removed the machine. There is no
// event for that.
const loadBalancerRecheck = time.Second

// addHandoverHook returns the action that adds the hook to the Machine of a bootstrapped control plane.
func addHandoverHook(s state) (hook plan.Action, needed bool) {
	if hasHandoverHook(s.Machine) || !machines.IsControlPlane(s.Machine) || !s.bootstrapped {
		return nil, false
	}
	intent := plan.IntentFor(machineKind, s.Machine)
	intent.SetAnnotations(map[string]string{handoverHook: ""})
	return plan.Apply{Object: intent, Aspect: "handover", Reason: "so that its API server stops gracefully before its etcd member is removed"}, true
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
	wait := plan.Wait("MachineDeleting", fmt.Sprintf("Machine %s is being deleted", s.Machine.Name))
	if !hasHandoverHook(s.Machine) {
		return wait
	}
	if why, skip := skipHandover(s); skip {
		return plan.Act("HandingOver", "", removeHandoverHook(s, why))
	}
	deleting := conditions.Find(s.Machine.Status.Conditions, clusterv1.DeletingCondition)
	if deleting == nil || deleting.Reason != clusterv1.WaitingForPreTerminateHookReason {
		return wait
	}
	if s.OtherControlPlanes == 0 {
		return plan.Wait("WaitingForSuccessor", fmt.Sprintf("Machine %s is being deleted, and its API server keeps running until another control plane serves", s.Machine.Name))
	}
	if !s.Container.OK() {
		return plan.Wait("ContainerEngineUnavailable", s.Container.Err).RecheckAt(s.Now.Add(engineRecheck))
	}
	if !s.RemovedFromLoadBalancer.OK() || !s.RemovedFromLoadBalancer.Value {
		return waitForLoadBalancer(s)
	}
	return plan.Act("HandingOver", "",
		operate(operations.StopAPIServer{ManagementID: s.id, Ref: s.target, Machine: s.key}, "its clients must reconnect to another control plane"),
		removeHandoverHook(s, "its API server has stopped"))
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

// skipHandover reports whether the deletion continues without stopping the API server, and why.
func skipHandover(s state) (why string, skip bool) {
	switch {
	case s.Cluster == nil || s.Cluster.DeletionTimestamp != nil:
		return "its Cluster is being deleted", true
	case s.OtherControlPlanes == 0 && !machines.HasControlPlaneHook(s.Machine):
		return "there is no other control plane for its clients, and none will be created", true
	case s.Container.OK() && !s.running:
		return "its container does not run", true
	case s.LastFailure != nil && s.LastFailure.Count >= maxHandoverAttempts:
		return "its API server cannot be stopped: " + s.LastFailure.Message, true
	default:
		return "", false
	}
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
		available := conditions.Find(s.DockerCluster.Status.Conditions, infrav1.LoadBalancerAvailableCondition)
		// The controller sets no message while it is changing the load balancer itself.
		if available != nil && available.Status == metav1.ConditionFalse && available.Message != "" {
			return fmt.Sprintf("%s %s is blocked: %s", s.Kinds.ClusterGVK().Kind, s.DockerCluster.Name, available.Message), true
		}
	}
	if slices.ContainsFunc(s.Successors, bootstrapped) {
		return "", false
	}
	// The load balancer routes only to machines that completed their bootstrap.
	for _, successor := range s.Successors {
		completed := conditions.Find(successor.Status.Conditions, infrav1.BootstrapCompletedCondition)
		if completed != nil && completed.Reason == infrav1.FailedReason {
			cause, _, _ := strings.Cut(completed.Message, "\n") // the remaining lines are output
			return fmt.Sprintf("the bootstrap of %s %s, which would replace it, failed: %s", s.kind.Kind, successor.Name, cause), true
		}
	}
	return "", false
}

func hasHandoverHook(machine *clusterv1.Machine) bool {
	if machine == nil {
		return false
	}
	_, found := machine.Annotations[handoverHook]
	return found
}

func removeHandoverHook(s state, reason string) plan.Action {
	return plan.RemoveAnnotation(machineKind, s.Machine, handoverHook, reason)
}
