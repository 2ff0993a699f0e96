// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"time"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// Decision is a plan without its status, which controllers derive from the snapshot and the outcome.
type Decision struct {
	Outcome Outcome
	Actions []Action
	Recheck time.Time
}

// Act returns the decision to carry out actions.
func Act(reason, message string, actions ...Action) Decision {
	return Decision{Outcome: Outcome{Kind: Acting, Reason: reason, Message: message}, Actions: actions}
}

// Wait returns the decision to wait for an event that needs no intervention.
func Wait(reason, message string) Decision {
	return Decision{Outcome: Outcome{Kind: Waiting, Reason: reason, Message: message}}
}

// Block returns the decision that the object is blocked until a person makes the change that the message
// describes.
func Block(reason, message string) Decision {
	return Decision{Outcome: Outcome{Kind: Blocked, Reason: reason, Message: message}}
}

// Converge returns the decision that the object is in its desired state.
func Converge(reason string) Decision {
	return Decision{Outcome: Outcome{Kind: Converged, Reason: reason}}
}

// For names the object that the controller waits for, or that blocks it. It is in the same namespace, or has none.
func (d Decision) For(kind, name string) Decision {
	return d.ForSubject(facts.Subject{Kind: kind, Name: name})
}

// ForSubject is For with any object, such as a Pod of the workload cluster.
func (d Decision) ForSubject(subject facts.Subject) Decision {
	d.Outcome.Awaited = subject
	return d
}

// With sets the Fact of the outcome.
func (d Decision) With(fact facts.Name) Decision {
	d.Outcome.Fact = fact
	return d
}

// AsPlanned marks a wait that may take any time, such as that for a maintenance window or for other clusters.
func (d Decision) AsPlanned() Decision {
	d.Outcome.Planned = true
	return d
}

// AfterFailure marks each step and pause of work whose last attempt has failed. The engine forgets a failure as soon as a plan waits or
// succeeds with other actions, so without the mark, work with pauses between its attempts would never need action.
func (d Decision) AfterFailure(reason, message string) Decision {
	d.Outcome.Failed = Cause{reason, message}
	return d
}

// RecheckAt adds a time at which to reconcile without an event.
func (d Decision) RecheckAt(recheck time.Time) Decision {
	d.Recheck = recheck
	return d
}

// Earliest returns the earliest time and ignores zero times.
func Earliest(times ...time.Time) time.Time {
	var first time.Time
	for _, t := range times {
		if !t.IsZero() && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}

// New returns the plan with a decision and a status.
func New[Status any](d Decision, status Status) Plan[Status] {
	return Plan[Status]{Outcome: d.Outcome, Actions: d.Actions, Status: status, Recheck: d.Recheck}
}
