// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// availableCondition summarizes the conditions that make a cluster usable.
func availableCondition(s state, all []metav1.Condition) metav1.Condition {
	parts := []conditions.Part{{Type: clusterv1.DeletingCondition, Condition: conditions.Find(all, clusterv1.DeletingCondition), Negative: true}}
	for _, conditionType := range []string{
		clusterv1.RemoteConnectionProbeCondition, clusterv1.InfrastructureReadyCondition,
		clusterv1.ControlPlaneAvailableCondition, clusterv1.WorkersAvailableCondition,
	} {
		parts = append(parts, conditions.Part{Type: conditionType, Condition: conditions.Find(all, conditionType), InfoOnly: s.deleting})
	}
	if s.Cluster.Spec.Topology.IsDefined() {
		parts = append(parts, topologyPart(s.Cluster))
	}
	for _, gate := range append(slices.Clone(s.Cluster.Spec.AvailabilityGates), s.ClassGates...) {
		parts = append(parts, conditions.Part{
			Type: gate.ConditionType, Condition: conditions.Find(s.Cluster.Status.Conditions, gate.ConditionType),
			Negative: gate.Polarity == clusterv1.NegativePolarityCondition,
		})
	}
	if s.LastFailure != nil && !s.deleting {
		parts = append(parts, lifecycle.FailurePart(s.LastFailure))
	}
	return conditions.Summary(clusterv1.AvailableCondition,
		conditions.Reasons{True: clusterv1.AvailableReason, False: clusterv1.NotAvailableReason, Unknown: clusterv1.AvailableUnknownReason}, parts...)
}

// topologyPart returns the condition that the topology controller reports. Steps of an upgrade do not affect availability.
func topologyPart(cluster *clusterv1.Cluster) conditions.Part {
	condition := conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	failed := condition == nil || condition.Reason == clusterv1.ReconcileFailedReason || condition.Reason == clusterv1.ClusterClassNotReconciledReason
	return conditions.Part{Type: clusterv1.TopologyReconciledCondition, Condition: condition, InfoOnly: !failed}
}

func infrastructureReadyCondition(s state) metav1.Condition {
	const conditionType = clusterv1.InfrastructureReadyCondition
	ref := s.Cluster.Spec.InfrastructureRef
	if !ref.IsDefined() && s.infrastructureProvisioned {
		return conditions.True(conditionType, clusterv1.ProvisionedReason, "")
	}
	if !ref.IsDefined() {
		return conditions.False(conditionType, clusterv1.ObjectDoesNotExistReason, "spec.infrastructureRef is not set")
	}
	if s.Infrastructure.Object == nil {
		return missingObjectCondition(s, conditionType, ref, s.Infrastructure, ptr.Deref(s.Cluster.Status.Initialization.InfrastructureProvisioned, false))
	}
	return mirroredCondition(conditionType, s.Infrastructure, clusterv1.ReadyCondition, s.Infrastructure.Object.Provisioned(),
		clusterv1.ProvisionedReason, clusterv1.NotProvisionedReason)
}

func controlPlaneAvailableCondition(s state) metav1.Condition {
	const conditionType = clusterv1.ControlPlaneAvailableCondition
	ref := s.Cluster.Spec.ControlPlaneRef
	if !ref.IsDefined() {
		if s.controlPlaneInitialized {
			return conditions.True(conditionType, clusterv1.AvailableReason, "")
		}
		return conditions.False(conditionType, clusterv1.NotAvailableReason, "spec.controlPlaneRef is not set and no control-plane Machine has a Node")
	}
	if s.ControlPlane.Object == nil {
		return missingObjectCondition(s, conditionType, ref, s.ControlPlane, ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false))
	}
	return mirroredCondition(conditionType, s.ControlPlane, clusterv1.AvailableCondition, s.ControlPlane.Object.ControlPlaneInitialized(),
		clusterv1.AvailableReason, clusterv1.NotAvailableReason)
}

// missingObjectCondition returns the condition for a referenced object that does not exist or cannot be read.
func missingObjectCondition(s state, conditionType string, ref clusterv1.ContractVersionedObjectReference, referenced ReferencedObject, wasUsed bool) metav1.Condition {
	switch {
	case referenced.NoKind:
		return conditions.False(conditionType, clusterv1.ObjectDoesNotExistReason, referenced.Err)
	case referenced.Err != "":
		return conditions.Unknown(conditionType, clusterv1.InternalErrorReason, referenced.Err)
	case s.deleting && wasUsed:
		return conditions.False(conditionType, clusterv1.ObjectDeletedReason, fmt.Sprintf("%s has been deleted", ref.Kind))
	case s.deleting:
		return conditions.False(conditionType, clusterv1.ObjectDoesNotExistReason, fmt.Sprintf("%s does not exist", ref.Kind))
	case wasUsed:
		return conditions.False(conditionType, clusterv1.ObjectDeletedReason,
			fmt.Sprintf("%s %s has been deleted while the Cluster still exists; restore it, or delete the Cluster", ref.Kind, ref.Name))
	default:
		return conditions.False(conditionType, clusterv1.ObjectDoesNotExistReason, fmt.Sprintf("%s %s does not exist; create it", ref.Kind, ref.Name))
	}
}

// mirroredCondition copies a provider's condition, or derives it from the contract's boolean.
func mirroredCondition(conditionType string, referenced ReferencedObject, source string, fallback bool, yes, no string) metav1.Condition {
	if referenced.OwnedBy != "" {
		return conditions.False(conditionType, "NameTaken", fmt.Sprintf("%s %s belongs to Cluster %s; correct the reference, or delete Cluster %s first",
			referenced.Object.GetKind(), referenced.Object.GetName(), referenced.OwnedBy, referenced.OwnedBy))
	}
	if mirror, reported := referenced.Object.Mirror(source, conditionType); reported {
		return mirror
	}
	if fallback {
		return conditions.True(conditionType, yes, "")
	}
	object := referenced.Object
	return conditions.False(conditionType, no, fmt.Sprintf("%s %s %s", object.GetKind(), object.GetName(),
		lifecycle.NotProvisioned(object.GetDeletionTimestamp() != nil)))
}

func controlPlaneInitializedCondition(s state) metav1.Condition {
	if s.controlPlaneInitialized {
		return conditions.True(clusterv1.ControlPlaneInitializedCondition, clusterv1.InitializedReason, "")
	}
	if s.deleting {
		return conditions.False(clusterv1.ControlPlaneInitializedCondition, clusterv1.NotInitializedReason, "Control plane was not initialized")
	}
	return conditions.False(clusterv1.ControlPlaneInitializedCondition, clusterv1.NotInitializedReason, "Control plane not yet initialized")
}

func workersAvailableCondition(s state) metav1.Condition {
	if len(s.Deployments)+len(s.Pools) == 0 {
		return conditions.True(clusterv1.WorkersAvailableCondition, clusterv1.NoWorkersReason, "")
	}
	deployments, pools := groupsAvailable(deploymentKind.Kind, s.Deployments), groupsAvailable(poolKind.Kind, s.Pools)
	worse := deployments
	if pools.Status == metav1.ConditionFalse || deployments.Status == metav1.ConditionTrue {
		worse = pools
	}
	worse.Message = strings.TrimSpace(deployments.Message + "\n" + pools.Message)
	return worse
}

// groupsAvailable aggregates the Available conditions of MachineDeployments or MachinePools.
func groupsAvailable[T interface {
	GetName() string
	GetConditions() []metav1.Condition
}](groupKind string, groups []T) metav1.Condition {
	members := make([]conditions.Member, len(groups))
	for i, group := range groups {
		members[i] = conditions.Member{Name: group.GetName(), Condition: conditions.Find(group.GetConditions(), clusterv1.AvailableCondition)}
	}
	return conditions.Aggregate(clusterv1.WorkersAvailableCondition,
		conditions.Reasons{True: clusterv1.AvailableReason, False: clusterv1.NotAvailableReason, Unknown: clusterv1.AvailableUnknownReason},
		groupKind, clusterv1.AvailableCondition, members)
}

// machinesReportingUpToDate returns the Machines that have the condition UpToDate, and when to check again for
// others that should get it soon. Standalone Machines and Machines of standalone MachineSets do not have it.
func machinesReportingUpToDate(s state, all []*clusterv1.Machine) (reporting []*clusterv1.Machine, recheck time.Time) {
	standalone := map[types.UID]bool{}
	for _, set := range s.Sets {
		standalone[set.UID] = metav1.GetControllerOf(set) == nil
	}
	owned := slices.DeleteFunc(slices.Clone(all), func(m *clusterv1.Machine) bool {
		owner := metav1.GetControllerOf(m)
		return owner == nil || standalone[owner.UID]
	})
	return conditions.Reporting(owned, func(m *clusterv1.Machine) []metav1.Condition { return m.Status.Conditions }, clusterv1.UpToDateCondition, s.Now)
}

func machinesReadyCondition(conditionType string, all []*clusterv1.Machine) metav1.Condition {
	return aggregateCondition(conditionType, all, clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason})
}

func machinesUpToDateCondition(s state, conditionType string, all []*clusterv1.Machine) metav1.Condition {
	reporting, _ := machinesReportingUpToDate(s, all)
	return aggregateCondition(conditionType, reporting, clusterv1.UpToDateCondition,
		conditions.Reasons{True: clusterv1.UpToDateReason, False: clusterv1.NotUpToDateReason, Unknown: clusterv1.UpToDateUnknownReason})
}

func aggregateCondition(conditionType string, reporting []*clusterv1.Machine, source string, reasons conditions.Reasons) metav1.Condition {
	if len(reporting) == 0 {
		return conditions.True(conditionType, clusterv1.NoReplicasReason, "")
	}
	return conditions.Aggregate(conditionType, reasons, "Machine", source, machines.ConditionMembers(reporting, source))
}

// remoteConnectionProbeCondition keeps the last status while it is unknown: after a restart, and during a
// deletion, when the connection is not probed.
func remoteConnectionProbeCondition(s state) metav1.Condition {
	const conditionType = clusterv1.RemoteConnectionProbeCondition
	last := conditions.Find(s.Cluster.Status.Conditions, conditionType)
	inGracePeriod := !s.connectionGraceEnd.IsZero()
	wasConnected := last != nil && last.Status == metav1.ConditionTrue
	switch {
	case s.endpoint.problem != "" && !s.deleting && (!inGracePeriod || s.Connection.EndpointChanged || !wasConnected):
		return conditions.False(conditionType, clusterv1.ProbeFailedReason, "Remote connection not established: "+endpointMessage(s))
	case s.Connection.Connected, inGracePeriod && !s.Connection.LastSuccess.IsZero():
		return conditions.True(conditionType, clusterv1.ProbeSucceededReason, "")
	case s.deleting && !wasConnected:
		return conditions.False(conditionType, clusterv1.ProbeFailedReason, "Remote connection is not probed during the deletion")
	case last != nil && (inGracePeriod || s.deleting):
		return *last
	case foreign.CertificateOutOfDate(s.Connection.Err): // the rest of it has the present time
		return conditions.False(conditionType, clusterv1.ProbeFailedReason, "Remote connection probe failed: a certificate has expired, or is not valid yet")
	case s.Connection.LastSuccess.IsZero():
		return conditions.False(conditionType, clusterv1.ProbeFailedReason, "Remote connection not established yet")
	default:
		return conditions.False(conditionType, clusterv1.ProbeFailedReason,
			"Remote connection probe failed, probe last succeeded at "+s.Connection.LastSuccess.UTC().Format(time.RFC3339))
	}
}

// activityCondition is true while the control plane or a group of workers has the same condition.
func activityCondition(s state, conditionType, yes, no string) metav1.Condition {
	var active []string
	reason := "" // that of a maintenance window, if all active parts have it
	add := func(owner string, condition *metav1.Condition) {
		if condition == nil || condition.Status != metav1.ConditionTrue {
			return
		}
		if condition.Message != "" {
			owner += ": " + condition.Message
		}
		active = append(active, owner)
		if reason != yes {
			reason = windows.ReasonOr(condition.Reason, yes)
		}
	}
	if s.controlPlane != nil {
		condition, _ := s.controlPlane.Condition(conditionType)
		add(s.controlPlane.GetKind()+" "+s.controlPlane.GetName(), condition)
	}
	for _, deployment := range s.Deployments {
		add("MachineDeployment "+deployment.Name, conditions.Find(deployment.Status.Conditions, conditionType))
	}
	for _, set := range s.Sets {
		if metav1.GetControllerOf(set) == nil {
			add("MachineSet "+set.Name, conditions.Find(set.Status.Conditions, conditionType))
		}
	}
	for _, pool := range s.Pools {
		add("MachinePool "+pool.Name, conditions.Find(pool.Status.Conditions, conditionType))
	}
	if len(active) == 0 {
		return conditions.False(conditionType, no, "")
	}
	return conditions.True(conditionType, reason, strings.Join(active, "\n"))
}
