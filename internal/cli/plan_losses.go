// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"fmt"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/changes"
)

// errLosses has a separate exit code, so that a pipeline can ask a person for approval instead of failing.
var errLosses = errors.New("the plan has losses")

// check applies --fail-if-blocked and --fail-on-losses. A blocked plan comes first, because no approval would help it.
func (flags planFlags) check(predicted forecast.Forecast) (err error) {
	if flags.failIfBlocked {
		err = checkForecast(predicted)
	}
	if !flags.failOnLosses || errors.Is(err, errBlocked) {
		return err
	}
	if lost := changes.Losses(predicted); len(lost) > 0 {
		more := ""
		if len(lost) > 1 {
			more = fmt.Sprintf(" (and %d more)", len(lost)-1)
		}
		return withHint(fmt.Errorf("%w: %s%s", errLosses, lost[0], more), "Nothing was written. To accept the losses, omit --fail-on-losses")
	}
	if predicted.IncompleteReason != "" {
		return fmt.Errorf("--fail-on-losses: the plan is incomplete: %s", predicted.IncompleteReason)
	}
	return err
}
