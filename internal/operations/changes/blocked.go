// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// NeedsPerson reports whether an outcome remains until somebody changes an object.
func NeedsPerson(outcome string) bool { return outcome == string(plan.Blocked) || outcome == "Failed" }

// Losses returns the losses for which a pipeline stops. Files that change nothing only show the remaining work of an accepted change.
func Losses(predicted forecast.Forecast) []string {
	if !slices.ContainsFunc(predicted.Changes, func(change forecast.Change) bool { return change.Any() || change.Refused }) {
		return nil
	}
	return predicted.Losses
}

// BlockedObjects returns the objects at which a change would stop.
func BlockedObjects(predicted forecast.Forecast) []string {
	var objects []string
	for _, pending := range predicted.Pending {
		if NeedsPerson(pending.Outcome) {
			objects = append(objects, pending.Object)
		}
	}
	for _, chart := range predicted.Charts {
		if chart.Stopped != "" {
			objects = append(objects, "HelmChartProxy "+chart.Chart)
		}
	}
	mistakes := predicted.Mistakes
	if predicted.Classes != nil {
		mistakes = predicted.Classes.Mistakes
		for _, effect := range predicted.Classes.Effects {
			if effect.Refused != "" || slices.Contains(predicted.Classes.Held, effect.Cluster) {
				objects = append(objects, "Cluster "+effect.Cluster)
			}
		}
	}
	for _, mistake := range mistakes {
		class, _, _ := strings.Cut(mistake, ":")
		objects = append(objects, class)
	}
	return objects
}
