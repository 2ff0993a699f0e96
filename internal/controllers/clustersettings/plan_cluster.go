// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
)

const clusterController = "cluster-settings"

var (
	clusterKind      = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	deploymentKind   = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
	controlPlaneKind = controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")
	setKind          = addonsv1.GroupVersion.WithKind("ClusterResourceSet")
)

var byExtension = settings.Value{Text: string(inplace.IfPossible), Source: settings.Behavior}

// ClusterStatus is the part of a Cluster's status that this controller reports.
type ClusterStatus struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

func isRefused(cluster *clusterv1.Cluster) bool {
	return conditions.Find(cluster.Status.Conditions, configv1.SettingsAppliedCondition) != nil
}

// PlanCluster gives a Cluster its record, network and class, and passes its settings on.
func PlanCluster(s ClusterSnapshot) plan.Plan[ClusterStatus] {
	wanted, refusal := settings.Resolve(s.All, s.Cluster)
	var actions []plan.Action
	if refusal == nil && settings.IsNew(s.Cluster) {
		actions = wanted.Write(clusterKind, s.Cluster)
	}
	for _, next := range []func() []plan.Action{s.restoreRecord, s.setRanges, s.selectNetwork, s.createClass, s.passOn} {
		if len(actions) == 0 {
			actions = next()
		}
	}
	decided := plan.Converge("Applied")
	switch paused, why := lifecycle.Paused(s.Cluster, s.Cluster); {
	case paused:
		decided = plan.Wait(clusterv1.PausedReason, why)
	case len(actions) > 0:
		if decided = plan.Act("Applying", "", actions...); s.LastFailure != nil && s.LastFailure.Count > 5 {
			refusal = cmp.Or(refusal, errors.New(s.LastFailure.Message))
		}
	case refusal != nil:
		decided = plan.Block(configv1.SettingsRefusedReason, refusal.Error())
	case wanted[settings.Behavior].Text == settings.LikeClusterAPI:
		decided = decided.RecheckAt(s.Now.Add(time.Minute)) // a new extension causes no event
	}
	var status ClusterStatus
	if refusal != nil {
		status.Conditions = conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now,
			conditions.False(configv1.SettingsAppliedCondition, configv1.SettingsRefusedReason, refusal.Error()))
	}
	return plan.New(decided, status)
}

// restoreRecord follows kubectl replace, which drops the annotation and would so switch the add-ons off.
func (s ClusterSnapshot) restoreRecord() []plan.Action {
	if s.ControlPlane == nil {
		return nil
	}
	copied := settings.Recorded(s.ControlPlane)
	maps.DeleteFunc(copied, func(_ string, value settings.Value) bool { return value == byExtension })
	return copied.With(settings.Recorded(s.Cluster)).Write(clusterKind, s.Cluster)
}

func (s ClusterSnapshot) setRanges() []plan.Action {
	if !settings.LacksRanges(s.Cluster) {
		return nil
	}
	ranges := s.Cluster.Spec.ClusterNetwork
	if len(ranges.Pods.CIDRBlocks) == 0 {
		ranges.Pods.CIDRBlocks = []string{builtin.PodCIDR}
	}
	if len(ranges.Services.CIDRBlocks) == 0 {
		ranges.Services.CIDRBlocks = []string{builtin.ServiceCIDR}
	}
	return []plan.Action{plan.Patch{Ref: plan.RefTo(clusterKind, s.Cluster), Reason: "its class has default ranges", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.Cluster.UID)},
		{Op: "test", Path: "/metadata/generation", Value: s.Cluster.Generation}, {Op: "add", Path: "/spec/clusterNetwork", Value: ranges},
	}}}
}

// selectNetwork also shares a label that exists, so that it stays when a manifest drops it.
func (s ClusterSnapshot) selectNetwork() (actions []plan.Action) {
	const aspect = "network"
	provider, label := settings.Effective(clusterKind.Kind, s.Cluster)[settings.Provider].Text, s.Cluster.Labels[hosts.NetworkLabel]
	intent := plan.IntentFor(clusterKind, s.Cluster)
	if provider == settings.DefaultNetwork && cmp.Or(label, hosts.DefaultNetwork) == hosts.DefaultNetwork {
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
	return actions
}

// passOn gives the control plane all values, as the copy for restoreRecord.
func (s ClusterSnapshot) passOn() (actions []plan.Action) {
	write := func(kind schema.GroupVersionKind, owner metav1.Object, fields ...string) {
		values := settings.Recorded(owner).With(settings.Recorded(s.Cluster).Only(fields...))
		behavior, _ := keys.Applied(s.Cluster, settings.Behavior)
		if _, chosen := values[settings.Strategy]; !chosen && ptr.Deref(s.Updater, false) {
			values[settings.Strategy] = byExtension
		} else if values[settings.Strategy] == byExtension && !ptr.Deref(s.Updater, behavior == settings.LikeClusterAPI) {
			delete(values, settings.Strategy)
		}
		actions = append(actions, values.Write(kind, owner)...)
	}
	if s.ControlPlane != nil {
		write(controlPlaneKind, s.ControlPlane, settings.Recorded(s.Cluster).Fields()...)
	}
	for i := range s.Deployments {
		write(deploymentKind, &s.Deployments[i], settings.Strategy)
	}
	return actions
}
