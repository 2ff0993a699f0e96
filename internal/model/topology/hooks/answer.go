// SPDX-License-Identifier: Apache-2.0

package hooks

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Answer is the state of a call of a hook without effects.
type Answer[T any] struct {
	// Value is set if the answer is OK.
	Value T
	// Pending is true until the first call ends. The object is reconciled again then.
	Pending bool
	// Err describes a failed call or the status Failure, with the name of the handler.
	Err string
	// RecheckAt is the time from which the question causes another call. A plan that waits because of Err must recheck then.
	RecheckAt time.Time
}

// OK reports whether the value is known.
func (a Answer[T]) OK() bool { return !a.Pending && a.Err == "" }

// Decode gives an answer the type of its hook. name is the name of the handler.
func Decode[T any](name string, raw Answer[json.RawMessage]) Answer[T] {
	answer := Answer[T]{Pending: raw.Pending, Err: raw.Err, RecheckAt: raw.RecheckAt}
	if !raw.OK() {
		return answer
	}
	var value T
	if err := json.Unmarshal(raw.Value, &value); err != nil {
		answer.Err = fmt.Sprintf("extension %s has sent an invalid response: %s", name, Text(err.Error()))
		return answer
	}
	answer.Value = value
	return answer
}

// ErrPending ends a computation that needs an answer.
var ErrPending = errors.New("waiting for the answer of an extension")

// Asker asks the handler that a class names, for an object in a namespace.
type Asker func(hook Hook, handler, namespace string, request any) Answer[json.RawMessage]

// Ask returns a response, ErrPending, or the failure.
func Ask[T any](ask Asker, hook Hook, handler, namespace string, request any) (T, error) {
	switch answer := Decode[T](handler, ask(hook, handler, namespace, request)); {
	case answer.Pending:
		return answer.Value, ErrPending
	case answer.Err != "":
		return answer.Value, errors.New(answer.Err)
	default:
		return answer.Value, nil
	}
}
