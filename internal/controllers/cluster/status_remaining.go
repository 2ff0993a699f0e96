// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// remaining covers all parts of the cluster, because with a class a GitOps tool sees only the Cluster.
func remaining(s Snapshot, shown clusterv1.ClusterStatus) string {
	if work := reconciling.OfGroup(shown.Conditions, shown.Workers.DesiredReplicas, shown.Workers.Replicas, shown.Workers.AvailableReplicas); work != "" {
		return work
	}
	if conditions.HasStatus(shown.Conditions, addons.ReadyCondition, metav1.ConditionFalse) {
		return addons.ReadyCondition + " is False"
	}
	if anyPartIsBehind(s) {
		return "a part of the cluster has not reached its spec"
	}
	return ""
}

func anyPartIsBehind(s Snapshot) bool {
	return s.AwaitsClass || topologyIsBehind(s.Cluster) ||
		hasNewSpec(s.Infrastructure.usableObject()) || controlPlaneIsBehind(s.ControlPlane.usableObject()) ||
		slices.ContainsFunc(s.Deployments, groupIsBehind) || slices.ContainsFunc(s.Pools, groupIsBehind)
}

// topologyIsBehind relies on the order of reads: the topology controller reports a generation after the cache shows its writes, and
// observe reads the Cluster before its parts. A deferred upgrade is the state that the user wants.
func topologyIsBehind(cluster *clusterv1.Cluster) bool {
	found := conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	return cluster.Spec.Topology.IsDefined() && (found == nil || found.ObservedGeneration != cluster.Generation || !reconciling.TopologyIsApplied(*found))
}

func groupIsBehind[Group reconciling.Object](group Group) bool {
	found := conditions.Find(group.GetConditions(), clusterv1.ReconcilingCondition)
	return group.GetDeletionTimestamp() != nil || found == nil || found.Status != metav1.ConditionFalse || found.ObservedGeneration != group.GetGeneration()
}

// hasNewSpec is false for providers that report no generation.
func hasNewSpec(object *contract.Object) bool {
	if object == nil {
		return false
	}
	observed, reported, _ := unstructured.NestedInt64(object.Object, "status", "observedGeneration")
	return reported && observed < object.GetGeneration()
}

// controlPlaneIsBehind also reads the fields of the contract, because other providers have no condition Reconciling.
func controlPlaneIsBehind(object *contract.Object) bool {
	if object == nil {
		return false
	}
	counters, desired := object.Replicas(), object.DesiredVersion()
	own, _ := object.Condition(clusterv1.ReconcilingCondition)
	return hasNewSpec(object) || own != nil && own.Status == metav1.ConditionTrue ||
		reconciling.OfGroup(nil, counters.Desired, counters.Current, counters.UpToDate, counters.Available) != "" ||
		slices.ContainsFunc(object.RunningVersions(), func(running string) bool { return desired != "" && !versions.Reached(running, desired) })
}
