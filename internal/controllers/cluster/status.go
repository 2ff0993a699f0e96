// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"math"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
)

func status(s state, outcome plan.Outcome) clusterv1.ClusterStatus {
	shown := clusterv1.ClusterStatus{
		FailureDomains:     failureDomains(s),
		ControlPlane:       controlPlaneCounters(s),
		Workers:            workerCounters(s),
		ObservedGeneration: s.Cluster.Generation,
		Phase:              string(phase(s)),
	}
	yes := true
	if s.infrastructureProvisioned {
		shown.Initialization.InfrastructureProvisioned = &yes
	}
	if s.controlPlaneInitialized {
		shown.Initialization.ControlPlaneInitialized = &yes
	}
	parts := []metav1.Condition{
		infrastructureReadyCondition(s), controlPlaneInitializedCondition(s), controlPlaneAvailableCondition(s), workersAvailableCondition(s),
		machinesReadyCondition(clusterv1.ControlPlaneMachinesReadyCondition, s.controlPlaneMachines),
		machinesReadyCondition(clusterv1.WorkerMachinesReadyCondition, s.workers),
		machinesUpToDateCondition(s, clusterv1.ControlPlaneMachinesUpToDateCondition, s.controlPlaneMachines),
		machinesUpToDateCondition(s, clusterv1.WorkerMachinesUpToDateCondition, s.workers),
		remoteConnectionProbeCondition(s),
		activityCondition(s, clusterv1.RollingOutCondition, clusterv1.RollingOutReason, clusterv1.NotRollingOutReason),
		activityCondition(s, clusterv1.ScalingUpCondition, clusterv1.ScalingUpReason, clusterv1.NotScalingUpReason),
		activityCondition(s, clusterv1.ScalingDownCondition, clusterv1.ScalingDownReason, clusterv1.NotScalingDownReason),
		activityCondition(s, clusterv1.RemediatingCondition, clusterv1.RemediatingReason, clusterv1.NotRemediatingReason),
		lifecycle.DeletingCondition(s.Cluster, outcome.Reason, outcome.Message, s.LastFailure),
		lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.Cluster)),
	}
	if s.controlPlane != nil {
		if expiring, reported := s.controlPlane.Mirror(clusterv1.CertificatesExpiringCondition, clusterv1.CertificatesExpiringCondition); reported {
			parts = append(parts, expiring)
		}
	}
	ofAddons, _ := addonsConditions(s)
	parts = append(parts, ofAddons...)
	parts = append(parts, admissionCondition(s)...)
	parts = append(parts, fieldsIgnoredCondition(s)...)
	parts = append([]metav1.Condition{availableCondition(s, parts)}, parts...)
	shown.Conditions = conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now, parts...)
	shown.Deprecated = deprecatedStatus(s, shown.Conditions)
	return shown
}

func deprecatedStatus(s state, current []metav1.Condition) *clusterv1.ClusterDeprecatedStatus {
	var stored clusterv1.Conditions
	if last := s.Cluster.Status.Deprecated; last != nil && last.V1Beta1 != nil {
		stored = last.V1Beta1.Conditions
	}
	old := &clusterv1.ClusterV1Beta1DeprecatedStatus{Conditions: contract.WithCopies(stored, current, contract.ClusterCopies)}
	if failure := contract.FirstFailure(s.infrastructure, s.controlPlane); failure != nil {
		old.FailureReason, old.FailureMessage = &failure.Reason, &failure.Message
	}
	return &clusterv1.ClusterDeprecatedStatus{V1Beta1: old}
}

func phase(s state) clusterv1.ClusterPhase {
	switch {
	case s.deleting:
		return clusterv1.ClusterPhaseDeleting
	case contract.FirstFailure(s.infrastructure, s.controlPlane) != nil:
		return clusterv1.ClusterPhaseFailed
	case s.infrastructureProvisioned && s.Cluster.Spec.ControlPlaneEndpoint.IsValid():
		return clusterv1.ClusterPhaseProvisioned
	case s.Cluster.Spec.InfrastructureRef.IsDefined() || s.Cluster.Spec.ControlPlaneRef.IsDefined():
		return clusterv1.ClusterPhaseProvisioning
	default:
		return clusterv1.ClusterPhasePending
	}
}

func failureDomains(s state) []clusterv1.FailureDomain {
	if s.infrastructure == nil || !s.infrastructure.Provisioned() {
		return s.Cluster.Status.FailureDomains
	}
	var domains []clusterv1.FailureDomain
	for _, domain := range s.infrastructure.FailureDomains() {
		domains = append(domains, clusterv1.FailureDomain{Name: domain.Name, ControlPlane: domain.ControlPlane, Attributes: domain.Attributes})
	}
	return domains
}

func controlPlaneCounters(s state) *clusterv1.ClusterControlPlaneStatus {
	if s.controlPlane == nil {
		return nil
	}
	counters := s.controlPlane.Replicas()
	shown := &clusterv1.ClusterControlPlaneStatus{
		DesiredReplicas: counters.Desired, Replicas: counters.Current, ReadyReplicas: counters.Ready,
		AvailableReplicas: counters.Available, UpToDateReplicas: counters.UpToDate,
	}
	for _, version := range s.controlPlane.Versions() {
		if version.Replicas != nil && *version.Replicas > 0 {
			shown.Versions = machines.AddVersions(shown.Versions, clusterv1.StatusVersion{Version: versions.Full(version.Version), Replicas: *version.Replicas})
		}
	}
	return shown
}

// workerCounters sums up MachineDeployments, MachinePools, standalone MachineSets and standalone Machines.
func workerCounters(s state) *clusterv1.WorkersStatus {
	total := 0 // an int32 could overflow
	for _, deployment := range s.Deployments {
		total += int(ptr.Deref(deployment.Spec.Replicas, 1))
	}
	for _, set := range s.Sets {
		if metav1.GetControllerOf(set) == nil {
			total += int(ptr.Deref(set.Spec.Replicas, 1))
		}
	}
	for _, machine := range s.workers {
		if metav1.GetControllerOf(machine) == nil {
			total++
		}
	}
	counters, running := machines.Count(s.workers), machines.Versions(s.workers)
	for _, pool := range s.Pools {
		total += int(ptr.Deref(pool.Spec.Replicas, 1))
		if len(machines.ControlledBy(s.workers, pool.UID)) > 0 {
			continue // its Machines are counted
		}
		counters.Replicas += ptr.Deref(pool.Status.Replicas, 0)
		counters.Ready += ptr.Deref(pool.Status.ReadyReplicas, 0)
		counters.Available += ptr.Deref(pool.Status.AvailableReplicas, 0)
		counters.UpToDate += ptr.Deref(pool.Status.UpToDateReplicas, 0)
		running = machines.AddVersions(running, pool.Status.Versions...)
	}
	desired := int32(min(total, math.MaxInt32))
	return &clusterv1.WorkersStatus{
		DesiredReplicas: &desired, Replicas: &counters.Replicas, ReadyReplicas: &counters.Ready,
		AvailableReplicas: &counters.Available, UpToDateReplicas: &counters.UpToDate, Versions: running,
	}
}
