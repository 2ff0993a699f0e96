// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"time"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// Plan is the decision of a controller from one snapshot. The zero Plan is not valid, because its outcome
// has no kind.
type Plan[Status any] struct {
	// Outcome explains the state of the object. Conditions, events, logs and the command line show it.
	Outcome Outcome
	// Actions are carried out in order. The process may crash between any two of them, and the next plan
	// must then continue from the current objects.
	Actions []Action
	// Status is the desired status. The engine writes it only when it differs from the current one.
	Status Status
	// Recheck is the time at which to reconcile without an event; zero for never.
	Recheck time.Time
	// Warning is a problem that a person has to solve before it stops the object. The outcome may be any kind.
	// The zero value is no warning.
	Warning Warning
}

// Warning is reported in an event when it begins or changes.
type Warning struct {
	// Reason is a stable CamelCase word, and Message one sentence for people without secrets.
	Reason, Message string
	// Key identifies the problem if Message has details that change. Such changes cause no event while Reason and Key
	// stay the same. Without a Key, each change does.
	Key string
}

// OutcomeKind is one of Converged, Acting, Waiting and Blocked.
type OutcomeKind string

const (
	// Converged means that the object is in its desired state. The plan has no actions.
	Converged OutcomeKind = "Converged"
	// Acting means that the plan has actions.
	Acting OutcomeKind = "Acting"
	// Waiting means that another event must happen first, without intervention.
	Waiting OutcomeKind = "Waiting"
	// Blocked means that a person must make a change, which the message describes.
	Blocked OutcomeKind = "Blocked"
)

// Outcome is the state of an object. Waiting and Blocked are not errors.
type Outcome struct {
	Kind OutcomeKind
	// Reason is a stable CamelCase word.
	Reason string
	// Message is one sentence for people. It must not contain secrets, and no program reads it.
	Message string
	// Awaited is the object that a Waiting or Blocked outcome is about; the zero value for none.
	Awaited facts.Subject `json:",omitzero"`
	// Planned marks a wait that may take any time. Other waits need action when they last far longer than usual.
	Planned bool `json:",omitempty"`
	// Fact distinguishes the cases of one Reason. The engine publishes it with Awaited as its subject.
	Fact facts.Name `json:",omitempty"`
	// Failed is the failure that this plan repeats or pauses after; the zero value for none.
	Failed Cause `json:",omitzero"`
}

// Cause is a failure that a controller has recorded.
type Cause struct {
	// Reason is a stable CamelCase word, and Message one sentence for people without secrets.
	Reason, Message string
}

func (o Outcome) String() string {
	if o.Message == "" {
		return fmt.Sprintf("%s %s", o.Kind, o.Reason)
	}
	return fmt.Sprintf("%s %s: %s", o.Kind, o.Reason, o.Message)
}

// Known is a value that may have failed to load. It distinguishes a list that failed to load from an empty
// one.
type Known[T any] struct {
	Value T
	// Err is the error of the read; empty when the value is known.
	Err string
	// At is the time of the read.
	At time.Time
}

// OK reports whether the value is known.
func (k Known[T]) OK() bool { return k.Err == "" }

// KnownValue returns a value that was read at the given time.
func KnownValue[T any](value T, at time.Time) Known[T] { return Known[T]{Value: value, At: at} }

// Unknown returns a value that failed to load.
func Unknown[T any](err error, at time.Time) Known[T] { return Known[T]{Err: err.Error(), At: at} }

// Observed returns the Known result of a read that may have failed.
func Observed[T any](value T, err error, at time.Time) Known[T] {
	if err != nil {
		return Unknown[T](err, at)
	}
	return KnownValue(value, at)
}
