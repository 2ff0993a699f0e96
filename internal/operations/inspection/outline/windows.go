// SPDX-License-Identifier: Apache-2.0

package outline

import (
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// windowRows has one row for all policies. Its condition is normal as long as a window will open.
func windowRows(tree clustertree.Tree) []Row {
	gate := tree.Window
	state := conditions.True("Scheduled", "Open", gate.Message)
	switch {
	case len(gate.Policies) == 0:
		return nil
	case !gate.OverriddenUntil.IsZero():
		state.Reason = "Overridden"
	case gate.Closed && gate.Opens.IsZero():
		state = conditions.False(state.Type, maintenancev1.NoWindowReason, gate.Message)
	case gate.Closed:
		state.Reason = "Closed"
	}
	return []Row{{Name: "Maintenance window", Condition: &state}}
}
