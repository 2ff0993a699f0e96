// SPDX-License-Identifier: Apache-2.0

package repair

import (
	"fmt"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// AttemptAnnotation on a Machine holds the last attempt to repair it on its host, as JSON. Without it, a repair begins with the first step.
const AttemptAnnotation = "slipway.dev/repair-attempt"

// Step is a remedy that keeps a Machine.
type Step string

// The steps in their order. The replacement follows.
const (
	RestartingServices Step = "RestartingServices"
	Rebooting          Step = "Rebooting"
)

const (
	restartPatience, rebootPatience = 2 * time.Minute, 10 * time.Minute
	// relapsePeriod is the time in which another failure shows that a step has not helped.
	relapsePeriod = 24 * time.Hour
)

// Attempt is one Step for a Machine. The zero value is none.
type Attempt struct {
	Step  Step      `json:"step"`
	Since time.Time `json:"since"`
	// BootID identifies the boot in which the step began.
	BootID string `json:"bootID,omitempty"`
	// Sent is true when the host has accepted the command.
	Sent bool `json:"sent,omitempty"`
}

// Valid implements records.Record.
func (a Attempt) Valid() bool {
	return (a.Step == RestartingServices || a.Step == Rebooting) && !a.Since.IsZero()
}

// LastAttempt returns the attempt that counts for the present failure of a Machine. After an unreadable record the repair begins again,
// which destroys nothing.
func LastAttempt(machine *clusterv1.Machine) Attempt {
	attempt, _ := records.Decode[Attempt](machine.Annotations[AttemptAnnotation])
	failed := conditions.Find(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition)
	if failed == nil || failed.LastTransitionTime.Sub(attempt.Since) > relapsePeriod {
		return Attempt{}
	}
	return attempt
}

// Deadline is the time until which the node may recover.
func (a Attempt) Deadline() time.Time {
	if a.Step == Rebooting {
		return a.Since.Add(rebootPatience)
	}
	return a.Since.Add(restartPatience)
}

// String names the step and its times.
func (a Attempt) String() string {
	step := "a restart of its host's services"
	if a.Step == Rebooting {
		step = "a reboot of its host"
	}
	return fmt.Sprintf("%s at %s, with time to recover until %s", step, a.Since.UTC().Format(time.RFC3339), a.Deadline().UTC().Format(time.RFC3339))
}
