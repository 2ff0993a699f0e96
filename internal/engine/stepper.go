// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/recorder"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// StepperOptions replace the manager and the Options of an Engine.
type StepperOptions struct {
	Scheme *runtime.Scheme
	// Cache and APIReader are the sources of the controller's reads.
	Cache, APIReader client.Reader
	// Writer carries out plans; nil when the controller only plans.
	Writer client.Client
	// Mapper knows the kinds of the API; may be nil.
	Mapper    meta.RESTMapper
	Workloads Workloads
	Operators map[string]Operator
	// Governor limits the actions of all controllers; nil for no limit.
	Governor Governor
	// Starts queues new clusters; may be nil. Wake must then schedule a reconcile.
	Starts *StartQueue
	Wake   func(controller string, key Key)
	Now    func() time.Time
	// EventRecorder and Log may be nil.
	EventRecorder recorder.EventRecorder
	Log           logr.LogSink
	// OmitText leaves Text out of the results, because printing each plan is slow.
	OmitText bool
	// IgnoreSteps lets no status wait for the steps of earlier reconciles, so that equal objects stay equal whichever comes first.
	IgnoreSteps bool
}

// Stepper runs one controller without a manager: the caller decides when it reconciles which object, and
// what time it is. It validates and applies plans like a running controller. It is not safe for
// concurrent use.
type Stepper struct {
	reconciler *reconciler
	// inputKinds are the kinds of the inputs, in order; empty for inputs without a Go type.
	inputKinds []schema.GroupVersionKind
	// decision, text and applied belong to the current reconcile.
	decision *decision
	text     string
	applied  []plan.Action
}

// ReconcileResult is the result of one reconcile.
type ReconcileResult struct {
	// Object is the reconciled object; nil when it does not exist, and then all other fields are empty.
	Object  client.Object
	Outcome plan.Outcome
	// Planned are the actions of the plan. Applied are the successful ones, including the write of the
	// status.
	Planned, Applied []plan.Action
	// Failure is the failed action of the last plans; nil when there is none.
	Failure *plan.Failure
	// Violations are the rules that the plan violates. It was rejected then.
	Violations []string
	// Status is the planned status.
	Status *unstructured.Unstructured
	// RequeueAfter is the pause before the next reconcile; 0 when only an event triggers it.
	RequeueAfter time.Duration
	// Text is the output of plan.Print.
	Text string
}

// NewStepper returns a Stepper for a controller.
func NewStepper[Snapshot, Status any](options StepperOptions, c Controller[Snapshot, Status]) *Stepper {
	e := &Engine{
		manager: stepperManager{options: options}, now: options.Now,
		options: Options{Workloads: options.Workloads, Operators: options.Operators, Governor: options.Governor, Now: options.Now},
		cache:   options.Cache, apiReader: options.APIReader, writer: options.Writer,
		providerKinds:  &providerKinds{reader: options.Cache, mapper: options.Mapper, roles: map[kindRole]bool{}},
		pacer:          writePacer{debounceMin: debounceMin, starts: options.Starts},
		withoutManager: true,
	}
	r := newReconciler(e, c)
	r.watch = func(source.Source) error { return nil }
	r.wake = func(key Key) { options.Wake(c.Name, key) }
	s := &Stepper{reconciler: r, inputKinds: make([]schema.GroupVersionKind, len(r.inputs))}
	for i, input := range r.inputs {
		if input.object != nil {
			s.inputKinds[i] = e.kindOf(input.object)
		}
	}
	r.onApplied = func(action plan.Action) { s.applied = append(s.applied, action) }
	decide := r.decide
	r.decide = func(ctx context.Context, reader *reader, key Key) (*decision, error) {
		if options.IgnoreSteps {
			clear(e.pacer.steps.times)
		}
		decided, err := decide(ctx, reader, key)
		s.decision = decided
		if decided != nil && !options.OmitText {
			s.text = decided.text()
		}
		return decided, err
	}
	return s
}

// Name returns the name of the controller.
func (s *Stepper) Name() string { return s.reconciler.name }

// Kind returns the kind that the controller reconciles.
func (s *Stepper) Kind() schema.GroupVersionKind { return s.reconciler.kind }

// Plan observes and plans, and applies nothing. The error is that of Observe.
func (s *Stepper) Plan(ctx context.Context, key Key) (ReconcileResult, error) {
	s.reset()
	reader := &reader{Reader: s.reconciler.engine.cache, reconciler: s.reconciler, key: key, now: s.reconciler.engine.now()}
	if _, err := s.reconciler.decide(ctx, reader, key); err != nil {
		return ReconcileResult{}, fmt.Errorf("%s %s: %w", s.reconciler.kind.Kind, key, err)
	}
	result := s.result(key)
	if s.decision != nil && !s.decision.recheck.IsZero() {
		result.RequeueAfter = s.decision.recheck.Sub(reader.now)
	}
	return result, nil
}

// Reconcile observes, plans and applies. A failed action is part of the result. The error is unexpected,
// as in a running controller.
func (s *Stepper) Reconcile(ctx context.Context, key Key) (ReconcileResult, error) {
	if s.reconciler.engine.writer == nil {
		return ReconcileResult{}, errors.New("this Stepper has no writer, so it can only plan")
	}
	s.reset()
	next, err := s.reconciler.reconcile(ctx, reconcile.Request{NamespacedName: key})
	if errors.Is(ctx.Err(), context.Canceled) {
		err = ctx.Err() // a running controller ends without an error
	}
	if err != nil {
		return ReconcileResult{}, err
	}
	result := s.result(key)
	result.RequeueAfter = next.RequeueAfter
	return result, nil
}

// CachedObject is a state of an object in the two caches of a process: by its Go type, where the kind
// has one, and unstructured for reads by the provider contract.
type CachedObject struct{ Typed, Unstructured client.Object }

// KeysForChange returns the keys that a running controller reconciles when an object changes in its
// caches. before is nil for a new object, after for a deleted one.
func (s *Stepper) KeysForChange(ctx context.Context, before, after *CachedObject) []Key {
	current := after
	if current == nil {
		current = before
	}
	kind := current.Unstructured.GetObjectKind().GroupVersionKind()
	keys := &recordingQueue{}
	for i, input := range s.reconciler.inputs {
		if input.Uncached || input.keys == nil {
			continue
		}
		typed := s.inputKinds[i] == kind
		if !typed && (input.object != nil || !s.reconciler.watchedRoles[input.Role+"/"+kind.String()]) {
			continue
		}
		handler := s.reconciler.eventHandler(input)
		switch {
		case before == nil:
			handler.Create(ctx, event.CreateEvent{Object: after.as(typed)}, keys)
		case after == nil:
			handler.Delete(ctx, event.DeleteEvent{Object: before.as(typed)}, keys)
		default:
			handler.Update(ctx, event.UpdateEvent{ObjectOld: before.as(typed), ObjectNew: after.as(typed)}, keys)
		}
	}
	return keys.keys
}

// Fingerprint returns a function that covers the fields of a kind that the controller uses, by the
// WhenChanged of its inputs. It is nil when the controller may use all fields.
func (s *Stepper) Fingerprint(kind schema.GroupVersionKind) func(client.Object) string {
	var fingerprints []func(client.Object) string
	for i, input := range s.reconciler.inputs {
		if s.inputKinds[i] != kind {
			continue
		}
		if input.fingerprint == nil {
			return nil
		}
		fingerprints = append(fingerprints, input.fingerprint)
	}
	if len(fingerprints) == 0 {
		return nil
	}
	return func(object client.Object) string {
		var out strings.Builder
		for _, fingerprint := range fingerprints {
			fmt.Fprintln(&out, fingerprint(object))
		}
		return out.String()
	}
}

func (o *CachedObject) as(typed bool) client.Object {
	if typed {
		return o.Typed
	}
	return o.Unstructured
}

// recordingQueue records the keys that an event handler adds.
type recordingQueue struct {
	queue
	keys []Key
}

func (q *recordingQueue) Add(request reconcile.Request) {
	q.keys = append(q.keys, request.NamespacedName)
}

// KeysForWorkloadEvents returns the keys that a running controller reconciles for the events of
// Workloads.Subscribe. It reads them until the stream ends.
func (s *Stepper) KeysForWorkloadEvents(ctx context.Context) ([]Key, error) {
	var keys []Key
	for _, input := range s.reconciler.inputs {
		if !input.Workload || input.source == nil {
			continue
		}
		reader := &reader{Reader: s.reconciler.engine.cache, reconciler: s.reconciler, now: s.reconciler.engine.now()}
		if err := input.source(ctx, reader, func(key Key) { keys = append(keys, key) }); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

func (s *Stepper) reset() { s.decision, s.text, s.applied = nil, "", nil }

func (s *Stepper) result(key Key) ReconcileResult {
	result := ReconcileResult{Applied: s.applied, Text: s.text}
	if s.decision != nil {
		result.Object, result.Outcome, result.Planned, result.Violations = s.decision.object, s.decision.outcome, s.decision.actions, s.decision.violations
		result.Status = s.decision.status
		result.Failure = s.reconciler.state(key).failure
	}
	return result
}

// stepperManager implements the methods of a manager that a reconciler uses. It has no cache, because
// watches are never started.
type stepperManager struct {
	manager.Manager
	options StepperOptions
}

func (m stepperManager) GetScheme() *runtime.Scheme { return m.options.Scheme }
func (m stepperManager) GetCache() cache.Cache      { return nil }

func (m stepperManager) GetLogger() logr.Logger {
	if m.options.Log == nil {
		return logr.Discard()
	}
	return logr.New(m.options.Log)
}

func (m stepperManager) GetEventRecorder(string) recorder.EventRecorder {
	if m.options.EventRecorder == nil {
		return discardRecorder{}
	}
	return m.options.EventRecorder
}

type discardRecorder struct{}

func (discardRecorder) Eventf(runtime.Object, runtime.Object, string, string, string, string, ...any) {
}

func (discardRecorder) AnnotatedEventf(runtime.Object, runtime.Object, map[string]string, string, string, string, string, ...any) {
}
