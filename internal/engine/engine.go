// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	goruntime "runtime"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Options configure an Engine.
type Options struct {
	// Workloads connects to workload clusters; may be nil.
	Workloads Workloads
	// Operators carry out Operate actions, by system.
	Operators map[string]Operator
	// Indexes are added to the cache of each watched kind that they cover.
	Indexes []*Index
	// DryRun logs plans and writes nothing.
	DryRun bool
	// Sharding determines the objects that this process owns; nil when it owns all.
	Sharding Sharding
	// Governor limits the actions of all controllers; nil for no limit.
	Governor Governor
	// Providers reports providers that do not run; may be nil.
	Providers ProviderHealth
	// Crashes sets aside objects that crash the process; may be nil.
	Crashes *CrashRecord
	// Known saves reads of Secrets and ConfigMaps; may be nil.
	Known *KnownObjects
	// Unavailable are kinds whose CRD or rights the installation lacks. Optional inputs of these kinds are left out.
	Unavailable []schema.GroupKind
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Operator carries out operations in a system that is not a Kubernetes API.
type Operator interface {
	// Operate carries out one idempotent operation. An error with a method FailureReason() string
	// provides the reason for conditions.
	Operate(ctx context.Context, operation plan.Operation) error
}

// Engine runs controllers on a controller-runtime manager.
type Engine struct {
	manager       manager.Manager
	options       Options
	cache         client.Reader
	apiReader     client.Reader
	writer        client.Client
	providerKinds *providerKinds
	now           func() time.Time
	pacer         writePacer
	webhooks      webhookBreaker
	indexed       map[indexedKind]bool
	// providerIndexes has a function for each providerIndex, which adds it to the cache once.
	providerIndexes sync.Map
	// watched has an empty object for each schema.GroupKind in the cache.
	watched sync.Map
	// withoutManager is true for the engine of a Stepper, whose lists come from another reader.
	withoutManager bool
	completers     completers
}

// New returns an engine for a manager. The scheme of the manager must contain all typed inputs of the
// controllers.
func New(mgr manager.Manager, options Options) *Engine {
	now := options.Now
	if now == nil {
		now = time.Now
	}
	apiReader, writer := mgr.GetAPIReader(), mgr.GetClient()
	if options.Known != nil {
		apiReader, writer = options.Known, options.Known.Writer(writer)
	}
	starts := NewStartQueue(startsPerProcessor*goruntime.GOMAXPROCS(0), time.Now, func(pause time.Duration, do func()) { time.AfterFunc(pause, do) })
	starts.fastLimit = fastFactor * starts.limit
	return &Engine{
		manager: mgr, options: options, now: now,
		cache: mgr.GetCache(), apiReader: apiReader, writer: writer,
		providerKinds: &providerKinds{reader: mgr.GetCache(), mapper: mgr.GetRESTMapper(), roles: map[kindRole]bool{}, health: options.Providers},
		pacer:         writePacer{debounceMin: debounceMin, starts: starts},
		indexed:       map[indexedKind]bool{},
	}
}

// kindOf returns the kind of an object, or of the items of a list; empty when the scheme does not have it.
func (e *Engine) kindOf(object runtime.Object) schema.GroupVersionKind {
	kind, err := apiutil.GVKForObject(object, e.manager.GetScheme())
	if err != nil {
		return schema.GroupVersionKind{}
	}
	if _, isList := object.(client.ObjectList); isList {
		kind.Kind = strings.TrimSuffix(kind.Kind, "List")
	}
	return kind
}

// newObject returns an empty object of a kind; nil when the scheme does not have it.
func (e *Engine) newObject(kind schema.GroupVersionKind) client.Object {
	made, err := e.manager.GetScheme().New(kind)
	if err != nil {
		return nil
	}
	object, _ := made.(client.Object)
	return object
}

// Add registers a controller with the engine's manager.
func Add[Snapshot, Status any](e *Engine, c Controller[Snapshot, Status]) error {
	return newReconciler(e, c).start()
}

// start creates the controller-runtime controller and its watches.
func (r *reconciler) start() error {
	concurrency := r.concurrency
	if concurrency == 0 {
		concurrency = 10
	}
	running, err := controller.New(r.name, r.engine.manager, controller.Options{
		Reconciler:              reconcile.Func(r.reconcile),
		MaxConcurrentReconciles: workersFor(concurrency),
		// Reads and operations have their own, shorter timeouts.
		ReconciliationTimeout: 10 * time.Minute,
		RateLimiter:           workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](100*time.Millisecond, 30*time.Second),
		NewQueue: func(name string, limiter workqueue.TypedRateLimiter[reconcile.Request]) queue {
			fair := newFairQueue(name, concurrency, limiter)
			r.wake = func(key Key) { addKey(fair, key, priorityDefault) }
			return fair
		},
	})
	if err != nil {
		return fmt.Errorf("create controller %s: %w", r.name, err)
	}
	r.watch = running.Watch
	for _, input := range r.inputs {
		if input.Uncached || (input.object == nil && input.source == nil) {
			continue
		}
		events := r.eventSource(input)
		if input.source == nil {
			if err := r.engine.index(input.object); err != nil {
				return fmt.Errorf("controller %s: %w", r.name, err)
			}
			r.engine.noteWatch(input.object)
			events = source.Kind(r.engine.manager.GetCache(), input.object, r.eventHandler(input))
		}
		if err := running.Watch(events); err != nil {
			return fmt.Errorf("controller %s: watch %s: %w", r.name, input.name(r.engine), err)
		}
	}
	if r.engine.options.Sharding != nil {
		if err := running.Watch(r.acquiredObjects()); err != nil {
			return fmt.Errorf("controller %s: watch for acquired objects: %w", r.name, err)
		}
	}
	return r.watchCRDs()
}

// eventSource enqueues the keys that the function of an input reports.
func (r *reconciler) eventSource(input Input) source.Source {
	return source.Func(func(ctx context.Context, to queue) error {
		go func() {
			reader := &reader{Reader: r.engine.cache, reconciler: r, now: r.engine.now()}
			err := input.source(ctx, reader, func(key Key) {
				r.eventTimes.add(key, r.engine.now())
				to.Add(reconcile.Request{NamespacedName: key})
			})
			if err != nil && ctx.Err() == nil {
				r.log.Error(err, "event source ended", "source", input.name(r.engine))
			}
		}()
		return nil
	})
}
