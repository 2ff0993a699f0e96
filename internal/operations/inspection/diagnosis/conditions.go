// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// summaryConditions summarize other conditions of the same object.
var summaryConditions = map[string]bool{
	clusterv1.AvailableCondition: true, clusterv1.ReadyCondition: true,
	clusterv1.MachinesReadyCondition: true, clusterv1.MachinesUpToDateCondition: true, clusterv1.UpToDateCondition: true,
	clusterv1.InfrastructureReadyCondition: true, clusterv1.BootstrapConfigReadyCondition: true,
	clusterv1.ControlPlaneAvailableCondition: true, clusterv1.WorkersAvailableCondition: true,
	clusterv1.ControlPlaneMachinesReadyCondition: true, clusterv1.WorkerMachinesReadyCondition: true,
	clusterv1.ControlPlaneMachinesUpToDateCondition: true, clusterv1.WorkerMachinesUpToDateCondition: true,
}

// negativePolarityConditions are abnormal if they are True.
var negativePolarityConditions = map[string]bool{
	clusterv1.RollingOutCondition: true, clusterv1.ScalingUpCondition: true, clusterv1.ScalingDownCondition: true,
	controlplanev1.EtcdSpaceLowCondition: true,
	clusterv1.RemediatingCondition:       true, clusterv1.UpdatingCondition: true, clusterv1.DeletingCondition: true, clusterv1.PausedCondition: true,
	clusterv1.CertificatesExpiringCondition: true, clusterv1.RotatingAuthoritiesCondition: true, clusterv1.FieldsIgnoredCondition: true,
	clusterv1.SetAsideCondition: true, clusterv1.EtcdQuorumLostCondition: true, clusterv1.RestoringEtcdCondition: true,
	clusterv1.ReconcilingCondition: true,
}

// IsAbnormal reports whether a condition differs from that of a settled, healthy object.
func IsAbnormal(condition metav1.Condition) bool {
	if negativePolarityConditions[condition.Type] || outcomes.Is(condition) {
		return condition.Status == metav1.ConditionTrue
	}
	return condition.Status != metav1.ConditionTrue
}

// readinessConditions decide whether an object is ready, the most important first. UpToDate of a Machine is missing: its
// owner decides when to replace it.
var readinessConditions = []string{
	clusterv1.ReadyCondition, clusterv1.UpdatingCondition, clusterv1.AvailableCondition, clusterv1.RotatingAuthoritiesCondition,
	clusterv1.RemediatingCondition, clusterv1.RollingOutCondition,
	clusterv1.ScalingDownCondition, clusterv1.ScalingUpCondition, clusterv1.MachinesReadyCondition, clusterv1.MachinesUpToDateCondition,
	clusterv1.ControlPlaneMachinesReadyCondition, clusterv1.WorkerMachinesReadyCondition,
	clusterv1.TopologyReconciledCondition, clusterv1.RemediationAllowedCondition, addonsv1.ResourcesAppliedCondition, hostsv1.HostHealthyCondition,
}

// notReadyRules return the condition by which an object is not ready. The first result decides.
var notReadyRules = []func(clustertree.Object) *metav1.Condition{
	setAside, paused, chartProblem, ofOwnKind, deleting, withoutEtcd, abnormal, BlockOf, poolObjectNotReady, RolloutPaused, notReported, notObserved,
}

// NotReady returns the condition by which an object is not ready; nil if it is ready.
func NotReady(object clustertree.Object) *metav1.Condition {
	for _, rule := range notReadyRules {
		if condition := rule(object); condition != nil {
			return condition
		}
	}
	return nil
}

func setAside(object clustertree.Object) *metav1.Condition {
	return withStatus(object, clusterv1.SetAsideCondition, metav1.ConditionTrue)
}

func paused(object clustertree.Object) *metav1.Condition {
	return withStatus(object, clusterv1.PausedCondition, metav1.ConditionTrue)
}

// withoutEtcd explains all problems of a cluster's Machines. The usual remedy for these, their deletion, would lose data.
func withoutEtcd(object clustertree.Object) *metav1.Condition {
	return cmp.Or(withStatus(object, clusterv1.RestoringEtcdCondition, metav1.ConditionTrue),
		withStatus(object, clusterv1.EtcdQuorumLostCondition, metav1.ConditionTrue))
}

func withStatus(object clustertree.Object, conditionType string, status metav1.ConditionStatus) *metav1.Condition {
	if condition := conditions.Find(object.Conditions, conditionType); condition != nil && condition.Status == status {
		return condition
	}
	return nil
}

func deleting(object clustertree.Object) *metav1.Condition {
	deleted := object.GetDeletionTimestamp()
	if deleted == nil {
		return nil
	}
	if condition := withStatus(object, clusterv1.DeletingCondition, metav1.ConditionTrue); condition != nil {
		return condition
	}
	return &metav1.Condition{
		Type: clusterv1.DeletingCondition, Status: metav1.ConditionTrue, Reason: clusterv1.DeletingReason, LastTransitionTime: *deleted,
		Message: "its controller has not reported the reason yet",
	}
}

func abnormal(object clustertree.Object) *metav1.Condition {
	rolloutPaused := RolloutPaused(object) != nil
	for _, conditionType := range readinessConditions {
		if rolloutPaused && (conditionType == clusterv1.RollingOutCondition || conditionType == clusterv1.MachinesUpToDateCondition) {
			continue // the pause is the cause
		}
		if condition := conditions.Find(object.Conditions, conditionType); condition != nil && IsAbnormal(*condition) {
			return condition
		}
	}
	return nil
}

// poolObjectNotReady covers a MachinePool that is available but cannot get new hosts.
func poolObjectNotReady(object clustertree.Object) *metav1.Condition {
	if object.Kind != clustertree.MachinePoolKind.Kind {
		return nil
	}
	return cmp.Or(withStatus(object, clusterv1.BootstrapConfigReadyCondition, metav1.ConditionFalse), withStatus(object, clusterv1.InfrastructureReadyCondition, metav1.ConditionFalse))
}

// RolloutPaused returns a condition for a MachineDeployment with spec.paused, which its controller reports in none: the
// field pauses only rollouts.
func RolloutPaused(object clustertree.Object) *metav1.Condition {
	deployment, ok := object.Object.(*clusterv1.MachineDeployment)
	if !ok || !ptr.Deref(deployment.Spec.Paused, false) {
		return nil
	}
	return &metav1.Condition{
		Type: clusterv1.PausedCondition, Status: metav1.ConditionTrue, Reason: clusterv1.PausedReason,
		Message: "spec.paused is true: it keeps its number of machines, but does not replace them when its template changes",
	}
}

// reportingKinds have conditions, unless an object is new or has no controller.
var reportingKinds = []string{
	clustertree.ClusterKind.Kind, clustertree.MachineKind.Kind, clustertree.MachineSetKind.Kind, clustertree.MachineDeploymentKind.Kind,
	clustertree.KubeadmControlPlaneKind.Kind, clustertree.KubeadmConfigKind.Kind,
	clustertree.MachinePoolKind.Kind, clustertree.DockerMachinePoolKind.Kind, clustertree.DevMachinePoolKind.Kind,
	clustertree.DockerClusterKind.Kind, clustertree.DockerMachineKind.Kind, clustertree.DevClusterKind.Kind, clustertree.DevMachineKind.Kind,
	hostsv1.HostKind, hostsv1.HostClusterKind, hostsv1.HostMachineKind, configv1.ClusterSettingsKind,
	clusterv1.ClusterClassKind, clusterv1.MachineHealthCheckKind, clustertree.ClusterResourceSetKind.Kind, helmv1.HelmChartProxyKind,
	helmv1.HelmReleaseProxyKind, maintenancev1.MaintenancePolicyKind, runtimev1.ExtensionConfigKind, storagev1.VolumeTaskKind,
}

// NotReportedReason is that of an object without conditions.
const NotReportedReason = "NotReported"

func notReported(object clustertree.Object) *metav1.Condition {
	if len(object.Conditions) > 0 || !slices.Contains(reportingKinds, object.Kind) {
		return nil
	}
	return &metav1.Condition{
		Type: clusterv1.ReadyCondition, Status: metav1.ConditionUnknown, Reason: NotReportedReason, LastTransitionTime: object.GetCreationTimestamp(),
		Message: "no controller has reported a condition yet",
	}
}

func notObserved(object clustertree.Object) *metav1.Condition {
	if observed := object.ObservedGeneration(); observed == 0 || observed >= object.GetGeneration() {
		return nil
	}
	return new(changeNotObserved)
}

// NotObservedReason is that of an object whose conditions are about an earlier spec.
const NotObservedReason = "NotObserved"

var changeNotObserved = conditions.False("ChangeObserved", NotObservedReason, "its controller has not observed the latest change of the spec yet")
