// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var settingsReasons = []string{configv1.SettingsRefusedReason, configv1.WithoutEffectReason, configv1.NoClustersReason, waves.StoppedReason}

// settingsNotApplied explains ClusterSettings themselves.
func settingsNotApplied(object clustertree.Object) *metav1.Condition {
	if object.Kind != settings.Kind.Kind {
		return nil
	}
	return withStatus(object, configv1.SettingsAppliedCondition, metav1.ConditionFalse)
}

// SettingsNeedAction reports whether a condition of ClusterSettings remains until a user acts.
func SettingsNeedAction(condition metav1.Condition) bool {
	return condition.Type == configv1.SettingsAppliedCondition && slices.Contains(settingsReasons, condition.Reason)
}

// settingWarnings returns the values of a Cluster that will never take effect, and the stopped waves for which it waits.
func settingWarnings(tree clustertree.Tree, cluster clustertree.Object) (warnings []Problem) {
	if cluster.Kind != clusterv1.ClusterKind || cluster.GetDeletionTimestamp() != nil {
		return nil
	}
	remarks := tree.SettingRemarks()
	for i := range tree.Settings {
		object := clustertree.OfSettings(&tree.Settings[i])
		stopped := settingsNotApplied(object)
		for _, remark := range remarks {
			switch {
			case remark.Object != cmp.Or(settings.Removed(&tree.Settings[i]), object.GetName()):
			case remark.State.NeedsAction():
				condition := conditions.False(configv1.SettingsAppliedCondition, configv1.WithoutEffectReason, remark.Text)
				warnings = append(warnings, Problem{Object: object, Condition: condition, NeedsAction: true})
			case remark.State == settings.Pending && stopped != nil && stopped.Reason != configv1.WithoutEffectReason && SettingsNeedAction(*stopped):
				warnings = append(warnings, Problem{Object: object, Condition: *stopped, NeedsAction: true})
			}
		}
	}
	return warnings
}

// SettingNotes name the values that are kept, overridden or pending. They may be intended, so they are no findings.
func SettingNotes(tree clustertree.Tree, start clustertree.Object) (notes []string) {
	if applied := conditions.Find(start.Conditions, configv1.SettingsAppliedCondition); applied != nil && applied.Status == metav1.ConditionTrue &&
		applied.Message != "" {
		return []string{applied.Message + "."}
	}
	if start.Kind != clusterv1.ClusterKind || tree.Cluster == nil || settings.IsNew(tree.Cluster) {
		return nil
	}
	for _, remark := range tree.SettingRemarks() {
		if !remark.State.NeedsAction() {
			notes = append(notes, "Setting: "+remark.Text+".")
		}
	}
	return notes
}
