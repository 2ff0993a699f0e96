// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// SupersededReason is that of a policy whose Clusters all follow older ones.
const SupersededReason = "Superseded"

// RelatedKinds returns the kinds in the namespace of an object that have a part of its state.
func RelatedKinds(kind schema.GroupVersionKind) []schema.GroupVersionKind {
	switch kind.Kind {
	case storagev1.VolumePolicyKind, etcdv1.EtcdSnapshotPolicyKind:
		return []schema.GroupVersionKind{kind, clustertree.ClusterKind}
	case helmv1.HelmChartProxyKind:
		return []schema.GroupVersionKind{charts.ReleaseKind}
	}
	return nil
}

// Subject returns an object with the state that the objects of its RelatedKinds have, and adds the ones that can be its root cause to the tree.
func Subject(tree *clustertree.Tree, object *unstructured.Unstructured, related []*unstructured.Unstructured) clustertree.Object {
	if found := tree.Find(object.GetKind(), object.GetName()); found != nil {
		return *found
	}
	subject := clustertree.OfUnstructured(object)
	clusters := typed[clusterv1.Cluster](related, clusterv1.ClusterKind)
	switch subject.Kind {
	case storagev1.VolumePolicyKind:
		ofVolumePolicy(object, typed[storagev1.VolumePolicy](related, subject.Kind)).report(&subject, clusters)
	case etcdv1.EtcdSnapshotPolicyKind:
		ofSnapshotPolicy(object, typed[etcdv1.EtcdSnapshotPolicy](related, subject.Kind)).report(&subject, clusters)
	case storagev1.VolumeTaskKind:
		if isPaused, why := lifecycle.Paused(tree.Cluster, object); isPaused && withStatus(subject, storagev1.SucceededCondition, metav1.ConditionUnknown) != nil {
			subject.Conditions = append(subject.Conditions, lifecycle.PausedCondition(true, why))
		}
	case helmv1.HelmChartProxyKind:
		for _, release := range related {
			tree.Releases = append(tree.Releases, &contract.Object{Unstructured: release, Contract: contract.V1Beta2})
		}
	}
	return subject
}

func typed[T any](objects []*unstructured.Unstructured, kind string) (list []T) {
	for _, object := range objects {
		var one T
		if object.GetKind() == kind && runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &one) == nil {
			list = append(list, one)
		}
	}
	return list
}

// clusterPolicy is a policy without a status. Each of its Clusters reports on it.
type clusterPolicy struct {
	name string
	// selects reports whether it selects a Cluster, and names the policy that applies there.
	selects func(*clusterv1.Cluster) (applying string, selected bool)
	// Each Cluster has the required condition, unless that is empty, and the optional one while it is false.
	required, optional string
}

func ofVolumePolicy(object *unstructured.Unstructured, all []storagev1.VolumePolicy) clusterPolicy {
	own := typed[storagev1.VolumePolicy]([]*unstructured.Unstructured{object}, object.GetKind())
	policy := clusterPolicy{name: object.GetName(), optional: storagev1.VolumeTasksProgressingCondition}
	if len(own) > 0 && own[0].Spec.Backups != nil {
		policy.required = storagev1.VolumeBackupsCurrentCondition
	}
	policy.selects = func(cluster *clusterv1.Cluster) (string, bool) {
		if volumetasks.PolicyOf(own, cluster) == nil {
			return "", false
		}
		return volumetasks.PolicyOf(slices.Concat(all, own), cluster).Name, true
	}
	return policy
}

func ofSnapshotPolicy(object *unstructured.Unstructured, all []etcdv1.EtcdSnapshotPolicy) clusterPolicy {
	own := typed[etcdv1.EtcdSnapshotPolicy]([]*unstructured.Unstructured{object}, object.GetKind())
	return clusterPolicy{name: object.GetName(), required: etcdv1.EtcdSnapshotCurrentCondition, selects: func(cluster *clusterv1.Cluster) (string, bool) {
		if len(snapshots.Selecting(own, cluster)) == 0 {
			return "", false
		}
		return snapshots.Selecting(slices.Concat(all, own), cluster)[0].Name, true
	}}
}

// report gives a policy the condition Ready and an outcome, with the reason and the message of the Cluster that is worst off.
func (p clusterPolicy) report(policy *clustertree.Object, clusters []clusterv1.Cluster) {
	const name, most = clusterv1.ReadyCondition, 5
	var own, superseded, troubled []string
	var worst *metav1.Condition
	var outcome outcomes.Outcome
	for i := range clusters {
		cluster := &clusters[i]
		switch applying, selected := p.selects(cluster); {
		case !selected || cluster.DeletionTimestamp != nil:
		case applying != p.name:
			superseded = append(superseded, fmt.Sprintf("the older policy %s applies to Cluster %s", applying, cluster.Name))
		default:
			own = append(own, cluster.Name)
			if problem := p.problemOf(clustertree.OfCluster(cluster)); problem != nil {
				troubled = append(troubled, cluster.Name)
				if worst == nil || isFalse(*problem) && (!isFalse(*worst) || worst.Reason == etcdv1.SnapshotsNotSupportedReason) {
					worst, outcome.Awaited = problem, facts.Subject{Kind: clusterv1.ClusterKind, Name: cluster.Name}
				}
			}
		}
	}
	switch {
	case len(troubled) > 1:
		worst.Message += " (not ready for the Clusters " + plan.JoinFirst(troubled, most, ", ") + ")"
	case len(own)+len(superseded) == 0:
		worst = new(conditions.False(name, configv1.NoClustersReason, "this namespace has no Cluster that the policy selects"))
	case len(own) == 0:
		worst = new(conditions.False(name, SupersededReason, "it has no effect: "+plan.JoinFirst(superseded, most, "; ")))
	case worst == nil:
		sentences := append([]string{"It applies to Cluster " + plan.JoinFirst(own, most, ", ")}, superseded...)
		worst = new(conditions.True(name, clusterv1.ReadyReason, plan.JoinFirst(sentences, most, "; ")))
	}
	outcome.Condition, outcome.State = *worst, outcomes.Waiting
	if isFalse(*worst) {
		outcome.State = outcomes.Blocked
	}
	policy.Conditions, policy.Outcomes = []metav1.Condition{*worst}, []outcomes.Outcome{outcome}
}

func (p clusterPolicy) problemOf(cluster clustertree.Object) *metav1.Condition {
	found := cmp.Or(withStatus(cluster, p.required, metav1.ConditionFalse), notTrue(cluster, p.optional), notTrue(cluster, p.required))
	if found == nil && p.required != "" && conditions.Find(cluster.Conditions, p.required) == nil {
		found = new(conditions.Unknown(p.required, NotReportedReason, "it does not report "+p.required+" yet"))
	}
	if found == nil {
		return nil
	}
	return &metav1.Condition{
		Type: clusterv1.ReadyCondition, Status: found.Status, Reason: found.Reason, LastTransitionTime: found.LastTransitionTime,
		Message: "Cluster " + cluster.GetName() + ": " + found.Message,
	}
}
