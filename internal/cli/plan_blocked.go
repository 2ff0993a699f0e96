// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/changes"
)

// errBlocked has a separate exit code, so that a pipeline can distinguish a blocked plan from a failed command.
var errBlocked = errors.New("the plan is blocked")

func addFailIfBlockedFlag(command *cobra.Command, fail *bool) {
	command.Flags().BoolVar(fail, "fail-if-blocked", false, "exit with code 3 if an object is Blocked or Failed, a class has a mistake, or a Cluster refuses its class")
}

// checkForecast also fails for a partial result, which does not show that nothing is blocked.
func checkForecast(predicted forecast.Forecast) error {
	objects := changes.BlockedObjects(predicted)
	if len(objects) == 0 && predicted.IncompleteReason != "" {
		return fmt.Errorf("--fail-if-blocked: the plan is incomplete: %s", predicted.IncompleteReason)
	}
	return blockedError(objects)
}

func checkControllerPlans(all []forecast.ControllerPlan) error {
	var objects []string
	for _, one := range all {
		if changes.NeedsPerson(one.Outcome) {
			objects = append(objects, one.Object)
		}
	}
	return blockedError(objects)
}

func blockedError(objects []string) error {
	if len(objects) == 0 {
		return nil
	}
	slices.Sort(objects)
	return fmt.Errorf("%w at %s", errBlocked, plan.JoinFirst(slices.Compact(objects), maxListedNames, ", "))
}
