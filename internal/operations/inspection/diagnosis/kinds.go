// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// AddressClaimKind is served for IPAM providers. Slipway has no controller for it.
const AddressClaimKind = "IPAddressClaim"

// kindRule explains a kind that is no part of a cluster's machines, and so is its own root cause.
type kindRule struct {
	// notReady is nil for a kind that has the condition Ready from Subject.
	notReady    func(clustertree.Object) *metav1.Condition
	needsAction func(metav1.Condition) bool
}

var kindRules = map[string]kindRule{
	configv1.ClusterSettingsKind:        {settingsNotApplied, SettingsNeedAction},
	clusterv1.ClusterClassKind:          {classNotReady, classNeedsAction},
	maintenancev1.MaintenancePolicyKind: {policyNotReady, policyNeedsAction},
	runtimev1.ExtensionConfigKind:       {notDiscovered, isFalse},
	storagev1.VolumeTaskKind:            {taskNotReady, taskNeedsAction},
	storagev1.VolumePolicyKind:          {nil, isFalse},
	etcdv1.EtcdSnapshotPolicyKind:       {nil, isFalse},
	AddressClaimKind:                    {withoutAddress, isFalse},
}

// StandsAlone reports whether the problems of a kind are its own root cause.
func StandsAlone(kind string) bool { return kindRules[kind].needsAction != nil }

// HasNoStatus reports whether no controller reports on an object, although others use it.
func HasNoStatus(object clustertree.Object) bool {
	isPassive := strings.HasSuffix(object.Kind, clusterv1.TemplateSuffix) || object.Kind == "MachineDrainRule" || object.Kind == "IPAddress"
	return isPassive && len(object.Conditions) == 0
}

func ofOwnKind(object clustertree.Object) *metav1.Condition {
	if rule := kindRules[object.Kind].notReady; rule != nil {
		return rule(object)
	}
	return nil
}

// ownProblem is for a kind that stands alone; nil if the object is ready.
func ownProblem(object clustertree.Object) *Problem {
	condition := NotReady(object)
	if condition == nil {
		return nil
	}
	problem := &Problem{Object: object, Condition: *condition, Outcome: outcomeFor(clustertree.Tree{}, object, *condition)}
	switch {
	case condition.Type == clusterv1.SetAsideCondition, condition.Type == clusterv1.PausedCondition:
		problem.NeedsAction = true
	case condition.Type == changeNotObserved.Type, isOfEarlierSpec(*problem):
		problem.Condition = changeNotObserved
	case condition.Reason != NotReportedReason:
		problem.NeedsAction = BlockOf(object) != nil || kindRules[object.Kind].needsAction(*condition)
	}
	return problem
}

// Proceeds reports whether a problem ends with time, and waits for nothing else.
func (p Problem) Proceeds() bool {
	return !p.NeedsAction && (p.Outcome.State == outcomes.Planned || p.Condition.Reason == waves.ProvingReason || p.Condition.Reason == configv1.RemovalStartsSoonReason ||
		p.Kind == storagev1.VolumeTaskKind && p.Condition.Type == storagev1.SucceededCondition)
}

// awaitedClusters find the first Cluster that a message names as its cause, with a namespace that may be empty.
var awaitedClusters = map[string]*regexp.Regexp{
	configv1.ClusterSettingsKind:            regexp.MustCompile(`^waiting for (?:Cluster|paused or new Clusters:) ()([-.a-z0-9]+)`),
	clusterv1.ClusterClassKind:              regexp.MustCompile(`; Cluster ([-a-z0-9]+)/([-.a-z0-9]+) is not complete`),
	maintenancev1.MaintenancePolicyKind:     regexp.MustCompile(`^\S+ for Cluster ()([-.a-z0-9]+): `),
	storagev1.VolumePolicyKind:              regexp.MustCompile(`^Cluster ()([-.a-z0-9]+): `),
	etcdv1.EtcdSnapshotPolicyKind:           regexp.MustCompile(`^Cluster ()([-.a-z0-9]+): `),
	clustertree.ClusterResourceSetKind.Kind: regexp.MustCompile(`^not applied yet to Cluster ()([-.a-z0-9]+) `),
}

// AwaitedCluster returns the Cluster that keeps an object for many Clusters from being ready.
func (p Problem) AwaitedCluster() (key types.NamespacedName, found bool) {
	if pattern := awaitedClusters[p.Kind]; pattern != nil {
		if match := pattern.FindStringSubmatch(p.Condition.Message); match != nil {
			return types.NamespacedName{Namespace: cmp.Or(match[1], p.GetNamespace()), Name: match[2]}, true
		}
	}
	return key, false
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
	stage.Reason = cmp.Or(waves.ReasonIn(stage.Message), stage.Reason)
	return &stage
}

func classNeedsAction(c metav1.Condition) bool {
	if c.Type == clusterv1.RollingOutCondition && c.Status == metav1.ConditionTrue {
		return c.Reason != waves.ProvingReason && strings.Contains(c.Message, waves.ContinueAnnotation)
	}
	return c.Reason != runtimev1.WaitingForExtensionReason
}

// policyNotReady ignores the condition Open: a closed window is no problem.
func policyNotReady(policy clustertree.Object) *metav1.Condition {
	return cmp.Or(notTrue(policy, maintenancev1.ValidCondition), notTrue(policy, maintenancev1.PatchedCondition))
}

// patchObstacles keep a Cluster at its version until a user acts.
var patchObstacles = []string{
	waves.StoppedReason, maintenancev1.NoWindowReason, "VersionReverted", "ManagedByGitOps", "NeedsManualUpgrade", "ImageNotAvailable",
	hostsv1.BundleNotAvailableReason,
}

func policyNeedsAction(c metav1.Condition) bool {
	return c.Type == maintenancev1.ValidCondition || slices.Contains(patchObstacles, c.Reason) ||
		c.Reason == clusterv1.PausedReason && !strings.Contains(c.Message, "being moved")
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

func taskNeedsAction(c metav1.Condition) bool {
	return isFalse(c) || c.Type == storagev1.PodsStoppedCondition || c.Reason == storagev1.ClaimHasDataReason || c.Reason == storagev1.VolumeTaskBlockedReason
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
