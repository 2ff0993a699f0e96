// SPDX-License-Identifier: Apache-2.0

package outline

import (
	"slices"

	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// findingRows keeps a tree from looking healthy while slipway why asks for action. Each row shows one condition, and some objects have no row.
func findingRows(tree clustertree.Tree, shown Row) []Row {
	heading := Row{Name: "Findings"}
	for _, found := range diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster)) {
		if !found.NeedsAction || shown.hasReason(found.Condition.Reason) {
			continue
		}
		if outcome := outcomes.Parse(found.Condition); outcome != nil {
			found.Condition.Type = string(outcome.State) // the whole type would widen each line
		}
		heading.Children = append(heading.Children, Row{Kind: found.Kind, Name: found.GetName(), Condition: &found.Condition})
	}
	if len(heading.Children) == 0 {
		return nil
	}
	return []Row{heading}
}

func (r Row) hasReason(reason string) bool {
	return r.Condition != nil && r.Condition.Reason == reason || slices.ContainsFunc(r.Children, func(child Row) bool { return child.hasReason(reason) })
}
