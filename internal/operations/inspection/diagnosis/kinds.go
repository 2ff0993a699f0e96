// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// AddressClaimKind is served for IPAM providers. Slipway has no controller for it.
const AddressClaimKind = "IPAddressClaim"

// kindRules explain the kinds that are no part of a cluster's machines, and so are their own root cause. Subject gives policies a condition Ready.
var kindRules = map[string]func(clustertree.Object) *metav1.Condition{
	configv1.ClusterSettingsKind: settingsNotApplied, clusterv1.ClusterClassKind: classNotReady, maintenancev1.MaintenancePolicyKind: policyNotReady,
	runtimev1.ExtensionConfigKind: notDiscovered, storagev1.VolumeTaskKind: taskNotReady, AddressClaimKind: withoutAddress,
	storagev1.VolumePolicyKind: abnormal, etcdv1.EtcdSnapshotPolicyKind: abnormal,
}

// StandsAlone reports whether the problems of a kind are its own root cause.
func StandsAlone(kind string) bool { return kindRules[kind] != nil }

// HasNoStatus reports whether no controller reports on an object, although others use it.
func HasNoStatus(object clustertree.Object) bool {
	isPassive := strings.HasSuffix(object.Kind, clusterv1.TemplateSuffix) || object.Kind == "MachineDrainRule" || object.Kind == "IPAddress"
	return isPassive && len(object.Conditions) == 0
}

func ofOwnKind(object clustertree.Object) *metav1.Condition {
	if rule := kindRules[object.Kind]; rule != nil {
		return rule(object)
	}
	return nil
}

// OwnProblem is for a kind that stands alone; nil if the object is ready.
func OwnProblem(tree clustertree.Tree, object clustertree.Object) *Problem {
	c := NotReady(object)
	if c == nil {
		return nil
	}
	p := &Problem{Object: object, Condition: *c, Outcome: outcomeFor(tree, object, *c)}
	switch {
	case c.Type == clusterv1.SetAsideCondition, c.Type == clusterv1.PausedCondition:
		p.NeedsAction = true
	case c.Type == changeNotObserved.Type, isOfEarlierSpec(*p):
		p.Condition, p.Outcome = changeNotObserved, outcomes.Outcome{}
	default:
		p.Overdue = p.Outcome.State == outcomes.Waiting && analysis{clustertree.Tree{Now: tree.Now}}.isOverdue(*p)
		p.NeedsAction = p.Overdue || isBlocked(tree, object) || stopsController(p.Outcome, tree.Now) || p.stopsNoController()
	}
	return p
}

// stopsNoController selects the problems that need action without an outcome: a pause, a flaw, or the bad end of a task or a claim.
func (p Problem) stopsNoController() bool {
	c := p.Condition
	return c.Reason == clusterv1.PausedReason && p.Outcome.State == "" || c.Reason == configv1.NoClustersReason || c.Reason == clusterv1.HasMistakesReason ||
		c.Type == storagev1.PodsStoppedCondition || isFalse(c) && (p.Kind == storagev1.VolumeTaskKind || p.Kind == AddressClaimKind)
}

// Proceeds reports whether a problem ends with time, and waits for nothing else.
func (p Problem) Proceeds() bool {
	_, awaits := p.AwaitedCluster()
	return !p.NeedsAction && (p.Outcome.State == outcomes.Planned && !awaits ||
		p.Kind == storagev1.VolumeTaskKind && p.Condition.Type == storagev1.SucceededCondition)
}

// AwaitedCluster returns the Cluster that keeps an object for many Clusters from being ready.
func (p Problem) AwaitedCluster() (key types.NamespacedName, found bool) {
	awaited, forMany := p.Outcome.Awaited, StandsAlone(p.Kind) || p.Kind == helmv1.HelmChartProxyKind || p.Kind == clustertree.ClusterResourceSetKind.Kind
	return types.NamespacedName{Namespace: cmp.Or(awaited.Namespace, p.GetNamespace()), Name: awaited.Name}, forMany && awaited.Kind == clusterv1.ClusterKind
}

func isFalse(condition metav1.Condition) bool { return condition.Status == metav1.ConditionFalse }

// notTrue is nil for a missing condition too.
func notTrue(object clustertree.Object, conditionType string) *metav1.Condition {
	return cmp.Or(withStatus(object, conditionType, metav1.ConditionFalse), withStatus(object, conditionType, metav1.ConditionUnknown))
}

// classNotReady accepts templates in other API versions, which work.
func classNotReady(class clustertree.Object) *metav1.Condition {
	if deleted := deleting(class); deleted != nil {
		deleted.Message = "the class is deleted when no Cluster uses it"
		return deleted
	}
	missing := withStatus(class, clusterv1.RefVersionsUpToDateCondition, metav1.ConditionFalse)
	if missing != nil && missing.Reason == clusterv1.RefVersionsNotUpToDateReason {
		missing = nil
	}
	broken := cmp.Or(notTrue(class, clusterv1.VariablesReadyCondition), missing, withStatus(class, clusterv1.RollingOutCondition, metav1.ConditionUnknown),
		notTrue(class, clusterv1.ValidCondition))
	rollout := withStatus(class, clusterv1.RollingOutCondition, metav1.ConditionTrue)
	if broken != nil || rollout == nil {
		return broken
	}
	stage := *rollout
	stage.Reason = cmp.Or(HeldBy(clustertree.Tree{}, class, outcomes.Blocked, outcomes.Planned).Reason, stage.Reason) // the condition has one for all stages
	return &stage
}

// policyNotReady ignores the condition Open: a closed window is no problem.
func policyNotReady(policy clustertree.Object) *metav1.Condition {
	return cmp.Or(notTrue(policy, maintenancev1.ValidCondition), notTrue(policy, maintenancev1.PatchedCondition))
}

// notDiscovered compares generations itself, because the status has none.
func notDiscovered(config clustertree.Object) *metav1.Condition {
	if found := conditions.Find(config.Conditions, runtimev1.DiscoveredCondition); found != nil && found.ObservedGeneration > 0 &&
		found.ObservedGeneration < config.GetGeneration() {
		return new(changeNotObserved)
	}
	return notTrue(config, runtimev1.DiscoveredCondition)
}

// taskNotReady counts a task that has ended only when its Pods are back.
func taskNotReady(task clustertree.Object) *metav1.Condition {
	open := notTrue(task, storagev1.SucceededCondition)
	if open == nil {
		return withStatus(task, storagev1.PodsStoppedCondition, metav1.ConditionTrue)
	}
	progress, _, _ := unstructured.NestedString(task.Content(), "status", "message")
	explained := *open
	explained.Message = cmp.Or(open.Message, progress)
	return &explained
}

// withoutAddress needs no condition, because some providers report none.
func withoutAddress(claim clustertree.Object) *metav1.Condition {
	address, _, _ := unstructured.NestedString(claim.Content(), "status", "addressRef", "name")
	if reported := notTrue(claim, clusterv1.ReadyCondition); reported != nil || address != "" {
		return reported
	}
	missing := conditions.Unknown(clusterv1.ReadyCondition, NotReportedReason, "no IPAM provider has given it an address yet")
	missing.LastTransitionTime = claim.GetCreationTimestamp()
	return &missing
}
