// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Text formats the forecast for people. Clusters with the same effects share a line.
func (f ClassForecast) Text() string {
	var out strings.Builder
	out.WriteString(changesText(f.Changes) + mistakesText(f.Mistakes))
	if len(f.Effects) == 0 {
		return out.String() + "\nNo Cluster uses the class.\n"
	}
	groups := map[string][]string{}
	var order []string
	for _, effect := range f.Effects {
		text := effect.text()
		if f.details && len(effect.Machines) > 0 {
			text += "    replaced Machines: " + strings.Join(effect.Machines, ", ") + "\n"
		}
		if groups[text] == nil {
			order = append(order, text)
		}
		groups[text] = append(groups[text], effect.Cluster)
	}
	noun := "Clusters"
	if len(f.Effects) == 1 {
		noun = "Cluster"
	}
	fmt.Fprintf(&out, "\nEffects on %d %s:\n", len(f.Effects), noun)
	for _, text := range order {
		const most = 10
		fmt.Fprintf(&out, "  %s:\n%s", plan.JoinFirst(groups[text], most, ", "), text)
	}
	for _, rollout := range f.Rollouts {
		out.WriteString(rollout.text())
	}
	return out.String()
}

func (e ClusterEffect) text() string {
	if e.Refused != "" {
		return fmt.Sprintf("    refused: %s\n", e.Refused)
	}
	var out strings.Builder
	switch {
	case e.ControlPlaneMachines > 0 || e.Workers > 0:
		fmt.Fprintf(&out, "    replaces machines: %d of the control plane, %d workers\n", e.ControlPlaneMachines, e.Workers)
	case e.Postponed != "": // it may still replace machines
	case len(e.Changes) > 0:
		out.WriteString("    replaces no machine\n")
	default:
		out.WriteString("    changes nothing\n")
	}
	out.WriteString(WaysText(e.Ways, "    "))
	for _, change := range slices.Compact(slices.Sorted(slices.Values(e.Changes))) {
		out.WriteString("    " + change + "\n")
	}
	if e.Postponed != "" {
		fmt.Fprintf(&out, "    changes that wait for an upgrade are not shown (%s)\n", e.Postponed)
	}
	return out.String()
}
