// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// defaultRoundDuration is how far the clock moves after a round with changes.
	defaultRoundDuration = time.Second
	// maxIdle is the simulated time without changes after which the simulation counts as settled. It
	// does not wait for anything due later.
	maxIdle = time.Hour
	// A simulation that does not settle ends after maxRounds, plus maxRoundsPerMachine for each
	// machine. Replacing a machine takes about ten rounds.
	maxRounds, maxRoundsPerMachine = 2000, 100
	// largeBatch is the number of actions from which a plan is likely to be followed by another one.
	largeBatch = 100
)

// reconcileKey identifies the reconciles of one object by one controller.
type reconcileKey struct {
	controller int
	key        types.NamespacedName
}

// lastReconcile is the result of a controller's last reconcile of an object.
type lastReconcile struct {
	// dependencies are the queries that the reconcile made.
	dependencies []dependency
	// due is when to reconcile again without a change; zero means never.
	due    time.Time
	result engine.ReconcileResult
	err    string
	window *awaitedWindow
}

// Run lets the simulated environment and the controllers act in rounds, always in the same order, until
// nothing changes. It returns the error of the context, or a *NotSettledError if changes do not end.
// Report then describes the state so far.
func (s *Simulator) Run(ctx context.Context) error {
	idle := time.Duration(0)
	defer func() { s.idle = false }()
	limit := maxRounds + maxRoundsPerMachine*s.machineCount()
	for range limit {
		if err := ctx.Err(); err != nil {
			return err
		}
		s.recordOpenings()
		before := s.changeCount()
		if err := s.round(ctx); err != nil {
			return err
		}
		s.idle = s.changeCount() == before
		if !s.idle {
			idle = 0
			s.now = s.now.Add(cmp.Or(s.options.RoundDuration, defaultRoundDuration))
			continue
		}
		next := s.nextDue()
		if next.IsZero() || next.Sub(s.now) > maxIdle || idle >= maxIdle {
			idle = 0
			if s.skipToProof() || s.skipToOpening() {
				continue
			}
			return nil
		}
		// Without changes the result stays the same, so the pauses grow.
		step := max(next.Sub(s.now), idle/4, time.Millisecond)
		idle += step
		s.now = s.now.Add(step)
	}
	return &NotSettledError{Rounds: limit, Elapsed: s.now.Sub(s.options.Start), Active: s.activeObjects()}
}

// NotSettledError reports a simulation in which changes do not end: controllers undo each other's work,
// or repeat actions without effect.
type NotSettledError struct {
	Rounds int
	// Elapsed is simulated time.
	Elapsed time.Duration
	// Active are the objects with actions in the last round.
	Active []string
}

func (e *NotSettledError) Error() string {
	return fmt.Sprintf("not settled within %d rounds (%s of simulated time); still active: %s", e.Rounds, e.Elapsed.Round(time.Second), strings.Join(e.Active, ", "))
}

// machineCount returns the number of existing or desired machines, whichever is larger.
func (s *Simulator) machineCount() int {
	desired := 0
	for _, summary := range s.summaries() {
		desired += summary.Desired
	}
	return max(desired, len(s.machineObjects()))
}

// round lets the environment act first. Then each controller reconciles the objects whose dependencies
// have changed or that are due.
func (s *Simulator) round(ctx context.Context) error {
	if err := s.simulateEnvironment(); err != nil {
		return err
	}
	s.recordReplicas()
	for i, stepper := range s.steppers {
		kind := stepper.Kind().GroupKind()
		for _, object := range s.Store.All(kind) {
			key := reconcileKey{i, types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}}
			if s.equal.copyOf(kind, key.key) != nil {
				continue
			}
			last := s.reconciles[key]
			if last != nil && !s.dependenciesChanged(i, last.dependencies) && (last.due.IsZero() || last.due.After(s.now)) {
				continue
			}
			if err := s.reconcileBatches(ctx, key); err != nil {
				return err
			}
		}
		if err := s.alignBatches(kind); err != nil {
			return err
		}
	}
	s.forgetDeleted()
	return nil
}

// reconcileBatches reconciles an object, and again while its controller works through large batches. A round for each batch
// would make all other controllers read the growing cluster many times.
func (s *Simulator) reconcileBatches(ctx context.Context, key reconcileKey) error {
	var created []string
	for range maxRounds {
		if err := ctx.Err(); err != nil {
			return err
		}
		// A deadline interrupts a long plan, but no actions: the store ignores it.
		last := s.reconcile(ctx, key)
		if last.err != "" && ctx.Err() != nil {
			return ctx.Err()
		}
		created = append(created, createdMachines(last.result.Applied)...)
		s.reconciles[key] = last
		if len(last.result.Applied) < largeBatch {
			break
		}
	}
	if s.steppers[key.controller].Kind().Kind == clusterv1.MachineSetKind {
		s.addBatch(key.key.Namespace, created)
	}
	return nil
}

func (s *Simulator) reconcile(ctx context.Context, id reconcileKey) *lastReconcile {
	stepper, key := s.steppers[id.controller], id.key
	s.reconcileCount++
	s.currentController, s.reads = id.controller, s.reads[:0]
	result, err := stepper.Reconcile(ctx, key)
	dependencies := slices.Clone(s.reads)
	if err != nil {
		// A real process retries with growing pauses.
		return &lastReconcile{dependencies: dependencies, due: s.now.Add(time.Minute), err: err.Error()}
	}
	for _, action := range result.Applied {
		s.recordAction(stepper, key, action)
	}
	created := &lastReconcile{dependencies: dependencies, result: result, window: s.awaitedBy(id, result.Outcome)}
	if result.RequeueAfter > 0 {
		created.due = s.now.Add(result.RequeueAfter)
	}
	return created
}

// forgetDeleted drops the results for deleted objects.
func (s *Simulator) forgetDeleted() {
	maps.DeleteFunc(s.reconciles, func(key reconcileKey, _ *lastReconcile) bool {
		return s.Store.Find(s.steppers[key.controller].Kind().GroupKind(), key.key) == nil
	})
}

func (s *Simulator) nextDue() time.Time {
	var next time.Time
	for _, last := range s.reconciles {
		next = plan.Earliest(next, last.due)
	}
	return next
}

// activeObjects returns the objects with actions in the last round.
func (s *Simulator) activeObjects() []string {
	var names []string
	for key, last := range s.reconciles {
		if len(last.result.Applied) > 0 {
			names = append(names, fmt.Sprintf("%s %s (%s)", s.steppers[key.controller].Kind().Kind, key.key, last.result.Outcome))
		}
	}
	slices.Sort(names)
	return names
}
