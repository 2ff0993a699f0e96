// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"strings"
	"time"
)

// Failure is an action that failed the last time it was tried. The engine remembers it until a whole
// plan has been applied, so that the next plan can show it in a condition.
type Failure struct {
	// Action describes the action to people. Decisions compare Key.
	Action string
	Key    ActionKey
	// Reason is a CamelCase word from the side that failed, or "ActionFailed".
	Reason string
	// Message is the error with its cause and the next step.
	Message string
	// At is the time of the last failure, Count the number of failures in a row.
	At    time.Time
	Count int
}

// ActionKey identifies the verb and the target of an action, without the written values.
type ActionKey struct {
	Verb, Kind, Namespace, Name string
	// Cluster is the workload cluster that holds the object, as namespace/name; empty for the
	// management cluster.
	Cluster string `json:",omitempty"`
	// Subresource and Aspect are set for an Apply.
	Subresource string `json:",omitempty"`
	Aspect      string `json:",omitempty"`
	// Fields are the paths that a Patch writes, separated by spaces. A controller may patch one object for
	// several reasons, and the failure of one patch must not count for the others.
	Fields string `json:",omitempty"`
	// Operation is the type of an operation, such as "etcd.MoveLeader".
	Operation string `json:",omitempty"`
}

// KeyOf returns the key of an action.
func KeyOf(action Action) ActionKey {
	target := action.Target()
	key := ActionKey{Verb: action.Verb(), Kind: target.Kind, Namespace: target.Namespace, Name: target.Name}
	if target.Cluster.Name != "" {
		key.Cluster = target.Cluster.String()
	}
	switch action := action.(type) {
	case Apply:
		key.Subresource, key.Aspect = action.Subresource, action.Aspect
	case Patch:
		var fields []string
		for _, operation := range action.Operations {
			if operation.Op != "test" {
				fields = append(fields, operation.Path)
			}
		}
		key.Fields = strings.Join(fields, " ")
	case Operate:
		key.Operation = operationType(action.Operation)
	}
	return key
}

func operationType(operation Operation) string { return fmt.Sprintf("%T", operation) }

// Of reports whether the failure is that of the action, or of one that did the same to the same
// object with other values.
func (f *Failure) Of(action Action) bool { return f != nil && f.Key == KeyOf(action) }

// OfOperation reports whether an operation of the same type failed, on any object.
func (f *Failure) OfOperation(operation Operation) bool {
	return f != nil && f.Key.Operation == operationType(operation)
}
