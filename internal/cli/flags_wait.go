// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/operations"
)

// limitRule is the annotation of flags that limit a wait. The other constants are its values.
const limitRule, zeroAllowed, positiveOnly = "limit", "zero allowed", "positive only"

// addWaitFlag defines --wait, with its values if it is absent, and if it has no duration.
func addWaitFlag(command *cobra.Command, wait *time.Duration, absent, bare time.Duration, help string) {
	help += " or the timeout expires, such as --wait=5m"
	if absent > 0 {
		help += "; --wait=0 only starts the work"
	}
	addLimitFlag(command, wait, "wait", absent, zeroAllowed, help)
	waitFlag(command).NoOptDefVal = bare.String()
}

// addTimeoutFlag defines --timeout for a command without --wait.
func addTimeoutFlag(command *cobra.Command, timeout *time.Duration, absent time.Duration, rule, help string) {
	addLimitFlag(command, timeout, "timeout", absent, rule, help)
}

func addLimitFlag(command *cobra.Command, limit *time.Duration, name string, absent time.Duration, rule, help string) {
	command.Flags().DurationVar(limit, name, absent, help)
	command.Flags().Lookup(name).Annotations = map[string][]string{limitRule: {rule}}
}

func waitFlag(command *cobra.Command) *pflag.Flag { return command.Flags().Lookup("wait") }

// acceptWaitFlags makes "--wait --timeout 5m" mean --wait=5m, and checks all limits before the command runs.
func acceptWaitFlags(command *cobra.Command) {
	flags, wait, validate := command.Flags(), waitFlag(command), command.Args
	var timeout time.Duration
	if wait != nil {
		addTimeoutFlag(command, &timeout, 0, positiveOnly, "wait at most this long; the same as --wait=DURATION")
	} else if flags.Lookup("timeout") == nil {
		return
	}
	command.Args = func(command *cobra.Command, arguments []string) (err error) {
		noWait := wait != nil && wait.Changed && wait.Value.String() == "0s"
		if timeout > 0 && !noWait {
			_ = flags.Set("wait", timeout.String()) // it is a duration
		}
		flags.Visit(func(flag *pflag.Flag) {
			switch limit, _ := time.ParseDuration(flag.Value.String()); {
			case limit <= 0 && slices.Contains(flag.Annotations[limitRule], positiveOnly) && !noWait:
				err = operations.UsageErrorf("--%s must be positive, such as 5m", flag.Name)
			case limit < 0 && slices.Contains(flag.Annotations[limitRule], zeroAllowed):
				err = operations.UsageErrorf("--%s must not be negative: %s", flag.Name, limit)
			}
		})
		return cmp.Or(err, validate(command, arguments))
	}
}
