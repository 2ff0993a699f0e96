// SPDX-License-Identifier: Apache-2.0

package outline

import (
	"fmt"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Setting is a value in effect, with its origin.
type Setting struct {
	Field  string `json:"field"`
	Value  string `json:"value"`
	Source string `json:"source"`
}

// Settings returns the values of a Cluster, and then the ones in which its parts differ. It is empty for a Cluster with only annotations.
func Settings(tree clustertree.Tree) (all []Setting) {
	if len(settings.Recorded(tree.Cluster)) == 0 {
		return nil
	}
	shared := settings.Effective(clusterv1.ClusterKind, tree.Cluster)
	for _, field := range shared.Fields() {
		all = append(all, Setting{field, shared[field].Text, shared[field].Source})
	}
	for _, part := range tree.Objects() {
		values := settings.Effective(part.Kind, part).Only(settings.Strategy, settings.SafeDefaults)
		for _, field := range values.Fields() {
			if values[field] != shared[field] && keys.Annotation(keys.AppliedAnnotation).IsOn(part.Kind) {
				all = append(all, Setting{field, values[field].Text, fmt.Sprintf("%s, for %s/%s", values[field].Source, part.Kind, part.GetName())})
			}
		}
	}
	return all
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
