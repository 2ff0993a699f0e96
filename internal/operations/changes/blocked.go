// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/simulate"
)

// NeedsPerson reports whether an outcome remains until somebody changes an object.
func NeedsPerson(outcome string) bool { return outcome == string(plan.Blocked) || outcome == "Failed" }

// BlockedObjects returns the objects at which a change would stop.
func BlockedObjects(forecast simulate.Forecast) []string {
	var objects []string
	for _, pending := range forecast.Pending {
		if NeedsPerson(pending.Outcome) {
			objects = append(objects, pending.Object)
		}
	}
	for _, chart := range forecast.Charts {
		if chart.Stopped != "" {
			objects = append(objects, "HelmChartProxy "+chart.Chart)
		}
	}
	mistakes := forecast.Mistakes
	if forecast.Classes != nil {
		mistakes = forecast.Classes.Mistakes
		for _, effect := range forecast.Classes.Effects {
			if effect.Refused != "" || slices.Contains(forecast.Classes.Held, effect.Cluster) {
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
