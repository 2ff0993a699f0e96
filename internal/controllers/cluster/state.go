// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// connectionGracePeriod is how long the workload cluster may be unreachable before the Cluster reports it.
const connectionGracePeriod = 50 * time.Second

// state is a Snapshot with the facts that several decisions and conditions use.
type state struct {
	Snapshot
	// deleting is true while the Cluster is being deleted.
	deleting bool
	// infrastructure and controlPlane are nil if they do not exist or belong to another Cluster.
	infrastructure, controlPlane *contract.Object
	// infrastructureProvisioned and controlPlaneInitialized never become false again.
	infrastructureProvisioned, controlPlaneInitialized bool
	controlPlaneMachines, workers                      []*clusterv1.Machine
	endpoint                                           endpointState
	// connectionGraceEnd is when to report a missing connection; zero if there is nothing to wait for.
	connectionGraceEnd time.Time
}

func newState(snapshot Snapshot) state {
	s := state{
		Snapshot: snapshot, deleting: snapshot.Cluster.DeletionTimestamp != nil,
		infrastructure: snapshot.Infrastructure.usableObject(), controlPlane: snapshot.ControlPlane.usableObject(),
	}
	for _, machine := range snapshot.Machines {
		if machines.IsControlPlane(machine) {
			s.controlPlaneMachines = append(s.controlPlaneMachines, machine)
		} else {
			s.workers = append(s.workers, machine)
		}
	}
	s.infrastructureProvisioned = ptr.Deref(s.Cluster.Status.Initialization.InfrastructureProvisioned, false) || isProvisioned(s)
	s.controlPlaneInitialized = ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false) || isInitialized(s)
	s.endpoint = newEndpointState(s)
	s.connectionGraceEnd = connectionGraceEnd(s)
	return s
}

// isProvisioned is true for a Cluster without an infrastructure reference.
func isProvisioned(s state) bool {
	if !s.Cluster.Spec.InfrastructureRef.IsDefined() {
		return !s.Cluster.Spec.Topology.IsDefined() && !s.deleting
	}
	return s.infrastructure != nil && s.infrastructure.Provisioned()
}

// isInitialized is true for a Cluster without a control plane object once a control-plane Machine has a Node.
func isInitialized(s state) bool {
	if s.Cluster.Spec.ControlPlaneRef.IsDefined() {
		return s.controlPlane != nil && s.controlPlane.ControlPlaneInitialized()
	}
	return slices.ContainsFunc(s.controlPlaneMachines, func(m *clusterv1.Machine) bool { return m.Status.NodeRef.IsDefined() })
}

// connectionGraceEnd starts the grace period with the last success, or with the first attempt of this process,
// because a restart of the controllers does not affect the cluster. If the condition became true later, another
// process reaches the cluster; waiting avoids that the two overwrite each other.
func connectionGraceEnd(s state) time.Time {
	start := s.Connection.LastSuccess
	if start.IsZero() {
		start = s.Connection.Since
	}
	if s.Connection.Connected || s.Connection.EndpointChanged || start.IsZero() {
		return time.Time{}
	}
	reported := conditions.Find(s.Cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition)
	if reported != nil && reported.Status == metav1.ConditionTrue && reported.LastTransitionTime.After(start) {
		start = reported.LastTransitionTime.Time
	}
	if end := start.Add(connectionGracePeriod); end.After(s.Now) {
		return end
	}
	return time.Time{}
}
