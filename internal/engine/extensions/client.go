// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hooks"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// answerLifetime is the time after which a question is repeated. It is the period of Cluster API's resync.
	answerLifetime = 10 * time.Minute
	// discoveryLifetime is shorter, because a new release of an extension changes no object.
	discoveryLifetime = time.Minute
	// successLifetime is the time for a controller to record a success. An old permission must not start a step.
	successLifetime = time.Minute
	// maxRetry limits retryAfterSeconds, and maxFailurePause the growing pause after failures.
	maxRetry, maxFailurePause = 10 * time.Minute, 30 * time.Second
	// retention is the time for which unused results are kept.
	retention = 15 * time.Minute
)

// Transport sends a request to a handler and returns the body of the response. It limits time and size.
type Transport func(ctx context.Context, handler hooks.Handler, request []byte) ([]byte, error)

// Options configure a Client.
type Options struct {
	// Configs lists ExtensionConfigs, usually from a cache. Namespaces reads a Namespace if a selector needs its labels.
	Configs, Namespaces client.Reader
	Transport           Transport
	Now                 func() time.Time
	// Start runs a call at once or later; nil starts a goroutine.
	Start func(call func())
}

// Client implements engine.Extensions.
type Client struct {
	ctx     context.Context
	options Options

	mu      sync.Mutex
	entries map[string]*entry
	labels  map[string]plan.Known[labels.Set]
	enqueue map[string]func(engine.Key)
	// missed are callers whose controllers had not subscribed yet.
	missed []engine.Caller
	swept  time.Time
}

// entry is the state of one question, or of one hook with effects for one object.
type entry struct {
	running  bool
	failures int
	used     time.Time
	// callers have read the entry since its last change.
	callers map[engine.Caller]bool
	answer  hooks.Answer[json.RawMessage]
	round   hooks.Round
	// handlers identifies the handlers of round.
	handlers string
}

// New returns a client whose calls end with the context.
func New(ctx context.Context, options Options) *Client {
	if options.Start == nil {
		options.Start = func(call func()) { go call() }
	}
	return &Client{
		ctx: ctx, options: options,
		entries: map[string]*entry{}, labels: map[string]plan.Known[labels.Set]{}, enqueue: map[string]func(engine.Key){},
	}
}

// update changes an entry under the lock.
func (c *Client) update(key string, change func(e *entry, now time.Time)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.options.Now()
	if now.Sub(c.swept) > time.Minute {
		c.swept = now
		clear(c.labels)
		maps.DeleteFunc(c.entries, func(_ string, e *entry) bool { return !e.running && now.Sub(e.used) > retention })
	}
	e := c.entries[key]
	if e == nil {
		e = &entry{callers: map[engine.Caller]bool{}, answer: hooks.Answer[json.RawMessage]{Pending: true}}
		c.entries[key] = e
	}
	e.used = now
	change(e, now)
}

// finish ends a call. store gets the time of the next one.
func (c *Client) finish(key string, failed bool, lifetime time.Duration, store func(e *entry, next time.Time)) {
	var callers []engine.Caller
	c.update(key, func(e *entry, now time.Time) {
		if failed {
			lifetime = min(time.Second<<min(e.failures, 8), maxFailurePause)
			e.failures++
		} else {
			e.failures = 0
		}
		store(e, now.Add(lifetime))
		e.running, callers = false, slices.Collect(maps.Keys(e.callers))
		clear(e.callers)
	})
	c.wake(callers)
}

// Subscribe implements engine.Extensions.
func (c *Client) Subscribe(controller string, enqueue func(engine.Key)) {
	c.mu.Lock()
	missed := c.missed
	c.enqueue[controller], c.missed = enqueue, nil
	c.mu.Unlock()
	c.wake(missed)
}

// ConfigsChanged reconciles all objects that use extensions.
func (c *Client) ConfigsChanged() {
	var callers []engine.Caller
	c.mu.Lock()
	for _, e := range c.entries {
		callers = slices.AppendSeq(callers, maps.Keys(e.callers))
	}
	c.mu.Unlock()
	c.wake(callers)
}

// wake has a fixed order, for simulations.
func (c *Client) wake(callers []engine.Caller) {
	slices.SortFunc(callers, func(a, b engine.Caller) int {
		return cmp.Or(cmp.Compare(a.Controller, b.Controller), cmp.Compare(a.Key.Namespace, b.Key.Namespace), cmp.Compare(a.Key.Name, b.Key.Name))
	})
	for _, caller := range slices.Compact(callers) {
		c.mu.Lock()
		enqueue := c.enqueue[caller.Controller]
		if enqueue == nil && !slices.Contains(c.missed, caller) {
			c.missed = append(c.missed, caller)
		}
		c.mu.Unlock()
		if enqueue != nil {
			enqueue(caller.Key)
		}
	}
}
