// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"encoding/json"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// Extensions calls runtime extensions. Package extensions implements it, and has the functions that controllers use.
type Extensions interface {
	// Operate starts a hooks.Call.
	Operator
	// Handlers returns the handlers of a hook for a namespace. With an error, the list may be incomplete.
	Handlers(ctx context.Context, hook hooks.Hook, namespace string) ([]hooks.Handler, error)
	// Ask returns the cached answer of a hook without effects, and starts a call if it is missing or old.
	Ask(caller Caller, handler hooks.Handler, request any) hooks.Answer[json.RawMessage]
	// Progress returns the state of a hook with effects, and calls nothing.
	Progress(ctx context.Context, caller Caller, hook hooks.Hook, object plan.Object) hooks.Progress
	// Subscribe registers the function that reconciles the callers of a controller when their calls end.
	Subscribe(controller string, enqueue func(Key))
}

// Caller is the reconcile that waits for an extension.
type Caller struct {
	Controller string
	Key        Key
}

// Extensions returns nil in a process that calls no extensions. It is not a part of Reader, because only package extensions uses it.
func (r *reader) Extensions() (Extensions, Caller) {
	extensions, _ := r.reconciler.engine.options.Operators[hooks.System].(Extensions)
	return extensions, Caller{Controller: r.reconciler.name, Key: r.key}
}
