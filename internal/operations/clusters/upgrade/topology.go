// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// planTopology returns the only edit of a Cluster with a class. Its controller creates the templates and orders the steps, and the API
// server validates the version.
func (r Request) planTopology(tree clustertree.Tree, read clustertree.TemplateReader) (Plan, error) {
	cluster := tree.Cluster
	edit := Edit{
		Kind: clustertree.ClusterKind, Namespace: cluster.Namespace, Name: cluster.Name, From: versions.Full(cluster.Spec.Topology.Version), To: r.Version,
		AppliedClientSide: operations.AppliedClientSide(cluster.ManagedFields), Strategy: r.Strategy,
		versionPath: []string{"spec", "topology", "version"}, cluster: cluster.DeepCopy(),
	}
	if r.Image != "" || r.ControlPlaneTemplate != "" || r.WorkersTemplate != "" || r.ControlPlaneOnly {
		return Plan{}, operations.UsageErrorf("%s uses a ClusterClass, which creates its templates and upgrades its workers; "+
			"omit --image, --control-plane-only and the flags for templates", edit.ObjectName())
	}
	if err := r.SetTopologyStrategy(tree, &edit.cluster.Spec.Topology); err != nil {
		return Plan{}, err
	}
	edit.setsStrategy = !equality.Semantic.DeepEqual(cluster.Spec.Topology, edit.cluster.Spec.Topology)
	u := Plan{ControlPlane: edit}
	r.warnOfClassImages(&u, tree, read)
	u.skipUnmanagedWorkers(tree, r.Version)
	if err := u.skipPinnedWorkers(tree, r.Version); err != nil {
		return Plan{}, err
	}
	upgradesPools := len(withoutPinnedWorkers(tree, r.Version).MachinePools) > 0
	if upgradesPools && r.Strategy != inplace.Replace && (r.Strategy != "" || HasInPlaceStrategy(tree)) {
		u.addNote("Not all machines stay: " + poolObstacle + ".")
	}
	return u, nil
}

// SetTopologyStrategy gives the requested strategy, if any, to the control plane and the MachineDeployments of a topology.
func (r Request) SetTopologyStrategy(tree clustertree.Tree, described *clusterv1.Topology) error {
	if r.Strategy == "" {
		return nil
	}
	if r.Strategy == inplace.Only && tree.ControlPlane != nil && controlPlaneObstacle(tree) != "" {
		return notInPlace(controlPlaneName(tree), controlPlaneObstacle(tree))
	}
	set := func(metadata *clusterv1.ObjectMeta) {
		if metadata.Annotations == nil {
			metadata.Annotations = map[string]string{}
		}
		metadata.Annotations[inplace.StrategyAnnotation] = string(r.Strategy)
	}
	set(&described.ControlPlane.Metadata)
	for i := range described.Workers.MachineDeployments {
		set(&described.Workers.MachineDeployments[i].Metadata)
	}
	return r.validateWorkerStrategies(withoutPinnedWorkers(tree, r.Version))
}

// OfClass reports whether the plan edits the topology of a Cluster.
func (u Plan) OfClass() bool { return u.ControlPlane.cluster != nil }

// addTopologyStrategies adds the strategies to a write. A merge patch replaces a list, so it needs whole entries; an apply would own them.
func (e Edit) addTopologyStrategies(body map[string]any, whole bool) {
	described := e.cluster.Spec.Topology
	if strategy := described.ControlPlane.Metadata.Annotations[inplace.StrategyAnnotation]; strategy != "" {
		_ = unstructured.SetNestedField(body, strategy, "spec", "topology", "controlPlane", "metadata", "annotations", inplace.StrategyAnnotation)
	}
	var groups []any
	for _, group := range described.Workers.MachineDeployments {
		strategy := group.Metadata.Annotations[inplace.StrategyAnnotation]
		if whole {
			entry, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(&group) // an API type
			groups = append(groups, entry)
		} else if strategy != "" {
			groups = append(groups, map[string]any{"name": group.Name, "metadata": map[string]any{"annotations": map[string]any{inplace.StrategyAnnotation: strategy}}})
		}
	}
	if len(groups) > 0 {
		_ = unstructured.SetNestedSlice(body, groups, "spec", "topology", "workers", "machineDeployments")
	}
}

// topologyStep is done when the class has passed the version to all workers, except the ones that a user has excluded.
func topologyStep(tree clustertree.Tree, to string) diagnosis.Step {
	s := diagnosis.Step{Title: "Topology", Cause: "its controller has not observed the change yet"}
	found := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	if found == nil || found.ObservedGeneration < tree.Cluster.Generation {
		return s
	}
	// The condition is written before the last group.
	complete := found.Status == metav1.ConditionTrue && !slices.ContainsFunc(workersBehind(tree, to), func(workers clustertree.Object) bool {
		_, owned := workers.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
		return owned
	})
	s.Done = complete || found.Reason == clusterv1.MachineDeploymentsUpgradeDeferredReason || found.Reason == clusterv1.MachinePoolsUpgradeDeferredReason
	s.Cause = phrase.OneLine(found.Message)
	return s
}

func workersBehind(tree clustertree.Tree, to string) (behind []clustertree.Object) {
	tree = withoutPinnedWorkers(tree, to)
	for _, deployment := range tree.MachineDeployments {
		if deployment.DeletionTimestamp == nil && deployment.Spec.Template.Spec.Version != to {
			behind = append(behind, clustertree.OfMachineDeployment(deployment))
		}
	}
	for _, pool := range tree.MachinePools {
		if pool.DeletionTimestamp == nil && pool.Spec.Template.Spec.Version != to {
			behind = append(behind, clustertree.OfMachinePool(pool))
		}
	}
	return behind
}

// skipWorkersBehind records the groups that a topology has not upgraded.
func (u *Plan) skipWorkersBehind(tree clustertree.Tree, to string) {
	for _, workers := range workersBehind(tree, to) {
		u.SkippedWorkers = append(u.SkippedWorkers, workers.Kind+" "+workers.GetName())
	}
}
