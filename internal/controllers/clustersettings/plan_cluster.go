// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/disclosure"
)

const clusterController = "cluster-settings"

var (
	clusterKind      = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	classKind        = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind)
	deploymentKind   = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
	controlPlaneKind = controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")
	setKind          = addonsv1.GroupVersion.WithKind("ClusterResourceSet")
)

// ClusterStatus is the part of a Cluster's status that this controller reports.
type ClusterStatus struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

func isRefused(cluster *clusterv1.Cluster) bool {
	return conditions.Find(cluster.Status.Conditions, configv1.SettingsAppliedCondition) != nil
}

// PlanCluster gives a Cluster its record, network and class, and passes its settings on.
func PlanCluster(s ClusterSnapshot) plan.Plan[ClusterStatus] {
	refusal := s.Refusal
	var actions []plan.Action
	for _, next := range []func() []plan.Action{s.writeRecord, s.setRanges, s.selectNetwork, s.createClass, s.extendClass, s.passOn, s.createSuccessors} {
		if len(actions) == 0 {
			actions = next()
		}
	}
	decided := plan.Converge(appliedReason)
	switch paused, why := lifecycle.Paused(s.Cluster, s.Cluster); {
	case paused:
		decided = plan.Wait(clusterv1.PausedReason, why)
	case len(actions) > 0:
		decided = plan.Act("Applying", "", actions...)
		if s.LastFailure != nil && s.LastFailure.Count > 5 {
			refusal = cmp.Or(refusal, errors.New(s.LastFailure.Message))
		}
	case errors.Is(refusal, errSiteUnknown):
		decided = plan.Wait("WaitingForInfrastructure", refusal.Error())
	case refusal != nil:
		decided = plan.Block(configv1.SettingsRefusedReason, refusal.Error()).RecheckAt(s.Now.Add(addressesRecheck))
	case slices.ContainsFunc(s.Owners, settings.Owner.AwaitsSettings):
		decided = decided.RecheckAt(s.Now.Add(settings.CommitTime)) // the status of the settings causes no event
	case s.Wanted[effective.Behavior].Text == effective.LikeClusterAPI:
		decided = decided.RecheckAt(s.Now.Add(time.Minute)) // a new extension causes no event
	}
	var status ClusterStatus
	if refusal != nil && !errors.Is(refusal, errSiteUnknown) {
		status.Conditions = conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now,
			conditions.False(configv1.SettingsAppliedCondition, configv1.SettingsRefusedReason, refusal.Error()))
	}
	return plan.New(decided, status)
}

// writeRecord gives a new Cluster all its settings, and a running one the values that need no waves.
func (s ClusterSnapshot) writeRecord() []plan.Action {
	switch lost := lostRecord(s.Cluster, s.Owners); {
	case len(lost) > 0: // its loss would switch the add-ons off
		return lost.Write(clusterKind, s.Cluster)
	case s.Refusal != nil:
		return nil
	case settings.IsNew(s.Cluster):
		return s.Wanted.Write(clusterKind, s.Cluster)
	}
	next := settings.Share(nil, settings.Recorded(s.Cluster), s.Wanted)
	if settings.HasVoidDefaults(s.All, s.Cluster, s.Owners) {
		delete(next, effective.SafeDefaults)
	}
	if settings.NeedsStrategyNow(s.All, s.Wanted, s.Owners) {
		next[effective.Strategy] = s.Wanted[effective.Strategy]
	}
	return next.Write(clusterKind, s.Cluster)
}

func (s ClusterSnapshot) createSuccessors() (actions []plan.Action) {
	if s.Refusal != nil {
		return nil
	}
	for _, object := range settings.Successors(s.All, s.Cluster, s.Wanted) {
		reason := "it resets the values of the deleted ClusterSettings " + settings.Removed(object)
		actions = append(actions, plan.Create{Object: plan.Intent(settings.Kind, object), Reason: reason})
	}
	return actions
}

func (s ClusterSnapshot) setRanges() []plan.Action {
	if at := settings.RangesToRelease(s.Cluster); at >= 0 {
		entry := fmt.Sprint("/metadata/managedFields/", at)
		return []plan.Action{plan.Patch{Ref: plan.RefTo(clusterKind, s.Cluster), Reason: "users may replace its default ranges", Operations: []plan.PatchOperation{
			{Op: "test", Path: entry + "/manager", Value: settings.RangesManager},
			{Op: "test", Path: entry + "/operation", Value: string(metav1.ManagedFieldsOperationUpdate)}, {Op: "remove", Path: entry},
		}}}
	}
	if !settings.LacksRanges(s.Cluster) {
		return nil
	}
	ranges := settings.WithRanges(s.Cluster)
	return []plan.Action{plan.Patch{Ref: plan.RefTo(clusterKind, s.Cluster), Reason: "its class has default ranges", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.Cluster.UID)},
		{Op: "test", Path: "/metadata/generation", Value: s.Cluster.Generation}, {Op: "add", Path: "/spec/clusterNetwork", Value: ranges},
	}}}
}

// selectNetwork also shares a label that exists, so that it stays when a manifest drops it.
func (s ClusterSnapshot) selectNetwork() (actions []plan.Action) {
	const aspect = "network"
	// Only the infrastructure shows whether the machines have the network's image, and a user's class has not created it at first.
	kind := settings.InfrastructureKind(s.Cluster, s.Owners)
	if features.OfOtherProvider(kind) || kind == "" && s.Cluster.Spec.Topology.IsDefined() && builtin.ClassOf(s.Cluster) == "" {
		return nil
	}
	provider, label := effective.Of(s.Cluster).NetworkProvider.Value, s.Cluster.Labels[hosts.NetworkLabel]
	intent := plan.IntentFor(clusterKind, s.Cluster)
	if provider == effective.DefaultNetwork && cmp.Or(label, hosts.DefaultNetwork) == hosts.DefaultNetwork {
		intent.SetLabels(map[string]string{hosts.NetworkLabel: hosts.DefaultNetwork})
		if set := builtin.NetworkSet(s.Cluster.Namespace, network.ConfigMapName); !slices.ContainsFunc(s.Sets, func(other addonsv1.ClusterResourceSet) bool {
			return other.Name == set.Name || equality.Semantic.DeepEqual(other.Spec.ClusterSelector, set.Spec.ClusterSelector)
		}) {
			actions = append(actions, plan.Create{Object: plan.Intent(setKind, set), Reason: "it installs the Pod network"})
		}
	} else if provider == "" || label == "" || !settings.IsNew(s.Cluster) {
		return nil
	}
	if plan.ObjectNeedsApply(clusterKind, s.Cluster, intent, plan.FieldManager(clusterController, aspect), "") {
		actions = append(actions, plan.Apply{Object: intent, Aspect: aspect, Reason: "its Pod network is " + provider})
	}
	return actions
}

func (s ClusterSnapshot) createClass() (actions []plan.Action) {
	if s.LacksClass {
		for _, object := range builtin.Objects(s.Cluster.Namespace, builtin.ClassOf(s.Cluster)) {
			actions = append(actions, plan.Create{Object: object, Reason: "Cluster " + s.Cluster.Name + " names this built-in class"})
		}
	}
	for _, template := range s.LostTemplates {
		actions = append(actions, plan.Create{Object: template, Reason: "it is missing, and the built-in class of Cluster " + s.Cluster.Name + " refers to it"})
	}
	return actions
}

// extendClass changes an earlier class only for a Cluster that needs it. Its other Clusters get the same objects as before.
func (s ClusterSnapshot) extendClass() []plan.Action {
	if s.Class == nil {
		return nil
	}
	var operations []plan.PatchOperation
	add := func(path string, value any) {
		operations = append(operations, plan.PatchOperation{Op: "add", Path: path, Value: value})
	}
	if extended := builtin.Extended(s.Class); builtin.UsesAdditions(s.Cluster) {
		if len(extended.Spec.Variables) > len(s.Class.Spec.Variables) {
			add("/spec/variables", extended.Spec.Variables)
		}
		if len(extended.Spec.Patches) > len(s.Class.Spec.Patches) {
			add("/spec/patches", extended.Spec.Patches)
		}
		if public := extended.Annotations[disclosure.Annotation]; public != s.Class.Annotations[disclosure.Annotation] && len(s.Class.Annotations) > 0 {
			add("/metadata/annotations/"+topology.EscapePointer(disclosure.Annotation), public)
		}
	}
	if at := builtin.AllowName(s.Class.DeepCopy()); at >= 0 && builtin.HasNamedEndpoint(s.Cluster) {
		add(fmt.Sprintf("/spec/variables/%d/schema/openAPIV3Schema/enum/-", at), string(hostsv1.EndpointName))
	}
	if len(operations) == 0 {
		return nil
	}
	patch := hosts.PatchSpec(classKind, s.Class, "Cluster "+s.Cluster.Name+" uses a setting that this built-in class has gained", operations[0])
	patch.Operations = append(patch.Operations, operations[1:]...)
	return []plan.Action{patch}
}

func (s ClusterSnapshot) passOn() (actions []plan.Action) {
	likeClusterAPI := effective.Of(s.Cluster).Behavior.Value == effective.LikeClusterAPI
	for _, owner := range s.Owners {
		values, kind := shareOf(s.Cluster, owner), deploymentKind
		if owner.IsControlPlane() {
			kind = controlPlaneKind
		}
		hadExtension := settings.Recorded(owner)[effective.Strategy] == byExtension
		if _, chosen := values[effective.Strategy]; !chosen && ptr.Deref(s.Updater, hadExtension && likeClusterAPI) {
			values[effective.Strategy] = byExtension
		}
		actions = append(actions, values.Write(kind, owner)...)
	}
	return actions
}
