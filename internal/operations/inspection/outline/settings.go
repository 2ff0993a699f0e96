// SPDX-License-Identifier: Apache-2.0

package outline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Setting is a value in effect, with its origin.
type Setting struct {
	Field  string `json:"field"`
	Value  string `json:"value"`
	Source string `json:"source"`
	// State is the most urgent way in which the value differs from the files, such as kept, overridden or too late. Notes explain all of them.
	State string   `json:"state,omitempty"`
	Notes []string `json:"notes,omitempty"`
}

// Settings returns the values of a Cluster, and then the ones in which its parts differ. It is empty for a Cluster with only annotations.
func Settings(tree clustertree.Tree) (all []Setting) {
	remarks := tree.SettingRemarks()
	if !settings.HasRecord(tree.Cluster) && len(remarks) == 0 {
		return nil
	}
	shared := settings.InEffect(tree.Cluster, settings.Recorded(tree.Cluster))
	for _, remark := range remarks {
		if _, isSet := shared[remark.Field]; !isSet {
			shared[remark.Field] = effective.Setting[string]{Value: effective.Default(remark.Field)}
		}
	}
	for _, field := range slices.Sorted(maps.Keys(shared)) {
		row := Setting{Field: field, Value: shared[field].Value, Source: shared[field].Origin()}
		for _, remark := range remarks {
			if remark.Field == field {
				row.addRemark(remark)
			}
		}
		all = append(all, row)
	}
	for _, owner := range tree.SettingOwners() {
		values := effective.Of(owner).Texts()
		for _, field := range []string{effective.SafeDefaults, effective.Strategy} {
			if own := values[field]; own.IsSet() && own != shared[field] {
				row := Setting{Field: field, Value: own.Value, Source: fmt.Sprintf("%s, for %s/%s", own.Origin(), owner.Kind, owner.GetName())}
				if cause := owner.Ignored(field); cause != "" {
					row.addRemark(settings.Remark{State: settings.TooLate, Text: cause})
				}
				all = append(all, row)
			}
		}
	}
	return all
}

// addRemark shows a value that has come too late as the opposite, because the cluster has that.
func (s *Setting) addRemark(remark settings.Remark) {
	if remark.State == settings.TooLate && s.State != string(settings.TooLate) {
		s.Value = strconv.FormatBool(s.Value != "true")
	}
	if s.State == "" || remark.State.NeedsAction() {
		s.State = string(remark.State)
	}
	s.Notes = append(s.Notes, remark.Text)
}

// HeldWave is a change of ClusterSettings that does not advance by itself, or not yet.
type HeldWave struct {
	Object  string `json:"object"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// HeldWaves returns the settings of a Cluster that have not reached all their Clusters.
func HeldWaves(tree clustertree.Tree) (held []HeldWave) {
	for _, object := range tree.Settings {
		applied := conditions.Find(object.Status.Conditions, configv1.SettingsAppliedCondition)
		if applied == nil || applied.Status == metav1.ConditionTrue {
			continue
		}
		nothingToApply := applied.Reason == configv1.NoClustersReason || applied.Reason == configv1.WithoutEffectReason
		// These settings may be in effect everywhere.
		unknown := applied.Reason == settings.NotHealthyReason || applied.Reason == clusterv1.PausedReason
		pending := func(r settings.Remark) bool {
			return r.State == settings.Pending && r.Object == cmp.Or(settings.Removed(&object), object.Name)
		}
		if !nothingToApply && (!unknown || slices.ContainsFunc(tree.SettingRemarks(), pending)) {
			held = append(held, HeldWave{settings.Kind.Kind + "/" + object.Name, applied.Reason, applied.Message})
		}
	}
	return held
}

// preparationRows have the conditions that exist only while they hold a Cluster up.
func preparationRows(tree clustertree.Tree) (rows []Row) {
	for _, row := range [][2]string{{"Settings", configv1.SettingsAppliedCondition}, {"Programs", configv1.ProgramsAvailableCondition}} {
		if found := conditions.Find(tree.Cluster.Status.Conditions, row[1]); found != nil {
			rows = append(rows, Row{Name: row[0], Condition: found})
		}
	}
	return rows
}
