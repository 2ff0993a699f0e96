// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

func clientOf(reader engine.Reader) (engine.Extensions, engine.Caller) {
	if with, ok := reader.(interface {
		Extensions() (engine.Extensions, engine.Caller)
	}); ok {
		return with.Extensions()
	}
	return nil, engine.Caller{}
}

// Input reconciles an object when one of its calls ends, or an ExtensionConfig changes while it uses an extension.
func Input() engine.Input {
	return engine.WatchesSystem(hooks.System, func(ctx context.Context, reader engine.Reader, enqueue func(engine.Key)) error {
		if c, caller := clientOf(reader); c != nil {
			c.Subscribe(caller.Controller, enqueue)
		}
		<-ctx.Done()
		return nil
	})
}

// Output allows the actions of hooks.Step.
func Output() engine.Output { return engine.Operates(hooks.System) }

// Handlers returns the handlers of a hook for a namespace, sorted by name. An error is expected and belongs in the snapshot: it
// means that there may be more handlers. A plan that waits for handlers rechecks after hooks.HandlersRecheck.
func Handlers(ctx context.Context, reader engine.Reader, hook hooks.Hook, namespace string) ([]hooks.Handler, error) {
	if c, _ := clientOf(reader); c != nil {
		return c.Handlers(ctx, hook, namespace)
	}
	return nil, nil
}

// Ask returns the answer of a hook without effects, and does not wait for it. Equal requests share an answer, so the request
// must be the same in the next reconcile.
func Ask[Response any](reader engine.Reader, handler hooks.Handler, request any) hooks.Answer[Response] {
	c, caller := clientOf(reader)
	if c == nil {
		return hooks.Answer[Response]{Err: errOff.Error()}
	}
	return hooks.Decode[Response](handler.Name, c.Ask(caller, handler, request))
}

var errOff = errors.New("runtime extensions are off: install this version's kinds and rights, and start the controllers again")

// askerOf returns the Asker for the handlers that a ClusterClass names. c is nil in a process that calls no extensions.
func askerOf(ctx context.Context, c engine.Extensions, caller engine.Caller, now time.Time) hooks.Asker {
	return func(hook hooks.Hook, name, namespace string, request any) hooks.Answer[json.RawMessage] {
		handlers, err := []hooks.Handler(nil), errOff
		if c != nil {
			handlers, err = c.Handlers(ctx, hook, namespace)
		}
		if index := slices.IndexFunc(handlers, func(h hooks.Handler) bool { return h.Name == name }); index >= 0 {
			return c.Ask(caller, handlers[index], request)
		}
		if err == nil {
			err = fmt.Errorf("no ExtensionConfig has this handler for namespace %s: see kubectl get extensionconfigs -o yaml", namespace)
		}
		return hooks.Answer[json.RawMessage]{
			Err: fmt.Sprintf("%s cannot be called: %v", hooks.Handler{Name: name, Hook: hook}, err), RecheckAt: now.Add(hooks.HandlersRecheck),
		}
	}
}

// Gather runs a computation that asks several questions. It starts again in each reconcile, until all answers are cached.
func Gather[T any](ctx context.Context, reader engine.Reader, compute func(hooks.Asker) (T, error)) (all hooks.Answer[T]) {
	c, caller := clientOf(reader)
	ask := askerOf(ctx, c, caller, reader.Now())
	value, err := compute(func(hook hooks.Hook, handler, namespace string, request any) hooks.Answer[json.RawMessage] {
		answer := ask(hook, handler, namespace, request)
		all.RecheckAt = plan.Earliest(all.RecheckAt, answer.RecheckAt)
		return answer
	})
	switch {
	case errors.Is(err, hooks.ErrPending):
		all.Pending = true
	case err != nil:
		all.Err = err.Error()
	default:
		all.Value = value
	}
	return all
}

// Progress returns the state of a hook with effects for an object, and calls nothing.
func Progress(ctx context.Context, reader engine.Reader, hook hooks.Hook, object plan.Object) hooks.Progress {
	if c, caller := clientOf(reader); c != nil {
		return c.Progress(ctx, caller, hook, object)
	}
	return hooks.Progress{}
}
