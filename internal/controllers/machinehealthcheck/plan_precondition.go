// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// precondition is a state of the cluster that is required to check Machines.
type precondition struct {
	ok bool
	// reason and message explain why it is not met.
	reason, message string
	// recheck is when to check again if no event may report a change; zero if events are sufficient.
	recheck time.Time
}

// preconditionFor returns the precondition that the targets lack.
func preconditionFor(s Snapshot, targets []target) precondition {
	initialized := controlPlaneInitialized(s)
	switch {
	case initialized.ok:
		return clusterReachable(s)
	case slices.ContainsFunc(targets, func(t target) bool { return inUninitializedControlPlane(s, t.machine) }):
		return precondition{ok: true}
	default:
		return initialized
	}
}

// canEvaluate reports whether a Machine can be checked now.
func canEvaluate(s Snapshot, machine *clusterv1.Machine) bool {
	return inUninitializedControlPlane(s, machine) || controlPlaneInitialized(s).ok && clusterReachable(s).ok
}

// inUninitializedControlPlane reports whether a Machine belongs to a control plane that is not initialized yet. It is checked
// without its Node. Otherwise a failed first Machine would never be replaced.
func inUninitializedControlPlane(s Snapshot, machine *clusterv1.Machine) bool {
	return machines.IsControlPlane(machine) && infrastructureProvisioned(s).ok && !controlPlaneInitialized(s).ok
}

func infrastructureProvisioned(s Snapshot) precondition {
	if s.Cluster == nil {
		return precondition{reason: "ClusterNotFound", message: fmt.Sprintf("Cluster %s does not exist", s.HealthCheck.Spec.ClusterName)}
	}
	if !ptr.Deref(s.Cluster.Status.Initialization.InfrastructureProvisioned, false) {
		return precondition{reason: clusterv1.WaitingForClusterInfrastructureReadyReason, message: fmt.Sprintf(
			"the infrastructure of Cluster %s is not provisioned yet; until then, only Machines with the annotation %s are remediated", s.Cluster.Name, clusterv1.RemediateMachineAnnotation)}
	}
	return precondition{ok: true}
}

func controlPlaneInitialized(s Snapshot) precondition {
	if provisioned := infrastructureProvisioned(s); !provisioned.ok {
		return provisioned
	}
	if !ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return precondition{reason: clusterv1.WaitingForControlPlaneInitializedReason, message: fmt.Sprintf(
			"the control plane of Cluster %s is not initialized yet; until then, only its own Machines and Machines with the annotation %s are remediated", s.Cluster.Name, clusterv1.RemediateMachineAnnotation)}
	}
	return precondition{ok: true}
}

// clusterReachable reports whether the observed state of the workload cluster is current.
func clusterReachable(s Snapshot) precondition {
	lastAnswer := "none since Slipway started"
	if !s.Connection.LastSuccess.IsZero() {
		lastAnswer = "last answer at " + timestamp(s.Connection.LastSuccess)
	}
	const consequence = "; the last results of its Machines stay, and no other one is remediated until it answers"
	cluster := s.HealthCheck.Spec.ClusterName
	settled := s.Connection.ReachableSince.Add(reachableAfter)
	switch hold := precedence.Hold(precedence.Repair, s.Cluster); {
	case hold != nil:
		return precondition{reason: hold.Outcome.Reason, message: hold.Outcome.Message}
	case !s.Connection.Connected:
		cause := cmp.Or(s.Connection.Err, s.Nodes.Err, "not connected")
		return precondition{reason: clusterv1.ConnectionDownReason, message: fmt.Sprintf("no answer from Cluster %s (%s): %s%s", cluster, lastAnswer, cause, consequence)}
	case !s.Nodes.OK():
		return precondition{recheck: s.Now.Add(connectionRecheck), reason: clusterv1.InspectionFailedReason, message: fmt.Sprintf("the Nodes of Cluster %s cannot be read: %s%s", cluster, s.Nodes.Err, consequence)}
	case !s.Connection.LastSuccess.IsZero() && s.Now.Sub(s.Connection.LastSuccess) > unreachableAfter:
		return precondition{recheck: s.Now.Add(connectionRecheck), reason: clusterv1.ConnectionDownReason, message: fmt.Sprintf("no answer from Cluster %s for more than %s (%s)%s", cluster, unreachableAfter, lastAnswer, consequence)}
	case s.Now.Before(settled):
		return precondition{recheck: settled, reason: clusterv1.ConnectionDownReason, message: fmt.Sprintf("Cluster %s has been answering only since %s; its Machines are checked at %s", cluster, timestamp(s.Connection.ReachableSince), timestamp(settled))}
	default:
		return precondition{ok: true}
	}
}
