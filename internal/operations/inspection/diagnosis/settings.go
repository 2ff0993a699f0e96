// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// settingsNotApplied explains ClusterSettings themselves.
func settingsNotApplied(object clustertree.Object) *metav1.Condition {
	return withStatus(object, configv1.SettingsAppliedCondition, metav1.ConditionFalse)
}

// awaitedSettings returns the problem of the ClusterSettings with the update strategy for which the rollout of an owner waits; none for
// other owners.
func awaitedSettings(tree clustertree.Tree, owner clustertree.Object) []Problem {
	if !slices.ContainsFunc(owner.Conditions, awaitsSettings) {
		return nil
	}
	for _, remark := range tree.SettingRemarks() {
		for i := range tree.Settings {
			if remark.Field != effective.Strategy || remark.State != settings.Pending || remark.Object != nameInRemarks(&tree.Settings[i]) {
				continue
			}
			// A value that has come too late holds no other back.
			if problem := OwnProblem(tree, clustertree.OfSettings(&tree.Settings[i])); problem != nil && problem.Condition.Reason != configv1.WithoutEffectReason {
				return []Problem{*problem}
			}
		}
	}
	return nil
}

func awaitsSettings(c metav1.Condition) bool {
	return c.Reason == configv1.WaitingForSettingsReason && (c.Type == clusterv1.RollingOutCondition || c.Type == clusterv1.MachinesUpToDateCondition)
}

func nameInRemarks(object *configv1.ClusterSettings) string {
	return cmp.Or(settings.Removed(object), object.Name)
}

func (a analysis) withSettings(chain Chain) Chain {
	if root := chain.root(); awaitsSettings(root.Condition) {
		chain.Problems = append(chain.Problems, awaitedSettings(a.Tree, root.Object)...)
	}
	return chain
}

// settingWarnings returns the values of a Cluster that will never take effect, and the stopped waves for which it waits.
func settingWarnings(tree clustertree.Tree, cluster clustertree.Object) (warnings []Problem) {
	if cluster.Kind != clusterv1.ClusterKind || cluster.GetDeletionTimestamp() != nil {
		return nil
	}
	remarks := tree.SettingRemarks()
	for i := range tree.Settings {
		object := clustertree.OfSettings(&tree.Settings[i])
		stopped := OwnProblem(tree, object)
		for _, remark := range remarks {
			switch {
			case remark.Object != nameInRemarks(&tree.Settings[i]):
			case remark.State.NeedsAction():
				condition := conditions.False(configv1.SettingsAppliedCondition, configv1.WithoutEffectReason, remark.Text)
				warnings = append(warnings, Problem{Object: object, Condition: condition, NeedsAction: true})
			case remark.State == settings.Pending && stopped != nil && stopped.Condition.Reason != configv1.WithoutEffectReason && stopped.NeedsAction:
				warnings = append(warnings, *stopped)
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
	contradicted := false
	for _, remark := range tree.SettingRemarks() {
		if !remark.State.NeedsAction() {
			notes = append(notes, "Setting: "+remark.Text+".")
		}
		contradicted = contradicted || remark.Contradicted && remark.Field != effective.SafeDefaults
	}
	if contradicted {
		notes = append(notes, "For the value of the file, remove the annotation. To move the annotation's value into the file: "+
			shell.Command("slipway settings convert %s%s", tree.Cluster.Name, operations.NamespaceFlag(tree.Cluster.Namespace)))
	}
	return notes
}
