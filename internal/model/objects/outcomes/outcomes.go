// SPDX-License-Identifier: Apache-2.0

// Package outcomes is the format of the conditions in which the engine publishes what holds a controller up, such as
// kubeadmconfig.slipway.dev/Blocked.Secret.demo-ca. The type has the controller, the state and the object that the controller waits for.
//
// The condition is always True. A controller that has converged, or that acts with success, has none.
package outcomes

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// State is the way in which a controller is held up.
type State string

const (
	// Blocked lasts until a person acts.
	Blocked State = "Blocked"
	// Failing means that an action or a read fails. The controller repeats it.
	Failing State = "Failing"
	// Waiting ends by itself, usually within minutes.
	Waiting State = "Waiting"
	// Planned is a wait that may take any time, such as that for a maintenance window.
	Planned State = "Planned"
)

// Outcome is a published outcome.
type Outcome struct {
	metav1.Condition
	Controller string
	State      State
	// Awaited is the zero value if the controller names no object.
	Awaited facts.Subject
}

// New returns an outcome without a time and a generation.
func New(controller string, state State, awaited facts.Subject, reason, message string) Outcome {
	conditionType := facts.Type(controller+"."+facts.Domain+"/"+string(state), awaited)
	return Outcome{
		Condition:  metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message},
		Controller: controller, State: state, Awaited: awaited,
	}
}

// Parse returns the outcome in a condition; nil for other conditions.
func Parse(c metav1.Condition) *Outcome {
	domain, word, awaited := facts.Split(c.Type)
	controller, ours := strings.CutSuffix(domain, "."+facts.Domain)
	if !ours || !slices.Contains([]State{Blocked, Failing, Waiting, Planned}, State(word)) {
		return nil
	}
	return &Outcome{c, controller, State(word), awaited}
}

// Is reports whether a condition is an outcome.
func Is(c metav1.Condition) bool { return Parse(c) != nil }

// In returns the outcomes among conditions.
func In(conditions []metav1.Condition) (found []Outcome) {
	for _, c := range conditions {
		if outcome := Parse(c); outcome != nil {
			found = append(found, *outcome)
		}
	}
	return found
}

// Of returns the outcome of one controller; nil if it has none.
func Of(conditions []metav1.Condition, controller string) *Outcome {
	for _, c := range conditions {
		if outcome := Parse(c); outcome != nil && outcome.Controller == controller {
			return outcome
		}
	}
	return nil
}

// BlockIn returns the first Blocked outcome among conditions; nil if there is none.
func BlockIn(conditions []metav1.Condition) *Outcome {
	for _, outcome := range In(conditions) {
		if outcome.State == Blocked {
			return &outcome
		}
	}
	return nil
}
