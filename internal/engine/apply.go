// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// apply writes the status if it is due and carries out the actions. A status that the server rejects
// neither stops nor delays the actions, because a deletion must not depend on it. The error is logged,
// and the status is retried after its own pause.
func (r *reconciler) apply(ctx context.Context, key Key, state *objectState, decided *decision) (reconcile.Result, error) {
	statusErr := r.writeStatus(ctx, state, decided)
	if statusErr == nil {
		return r.applyActions(ctx, key, state, decided)
	}
	if r.noLongerOwned(ctx) {
		return reconcile.Result{}, nil
	}
	state.status.failures++
	if isConflict(statusErr) {
		// The pause grows, because a cache that is stuck can show a deleted object for long.
		return reconcile.Result{RequeueAfter: conflictPause(state.status.failures)}, nil
	}
	result, err := r.applyActions(ctx, key, state, decided)
	r.log.Error(statusErr, "cannot write the status", "object", key.String())
	if pause := failurePause(state.status.failures); result.RequeueAfter == 0 || pause < result.RequeueAfter {
		result.RequeueAfter = pause
	}
	return result, err
}

// applyActions carries out the actions of a plan in order, and stops at the first failure.
func (r *reconciler) applyActions(ctx context.Context, key Key, state *objectState, decided *decision) (reconcile.Result, error) {
	if len(decided.actions) == 0 {
		return r.applyNothing(key, state, decided), nil
	}
	if r.debounceConditions(state, decided) {
		return reconcile.Result{}, nil
	}
	hash, targets := hashActions(decided.actions), targetsOf(decided)
	if wait := state.backoff.remaining(hash, targets, r.engine.now()); wait > 0 {
		return reconcile.Result{RequeueAfter: wait}, nil
	}
	if err := r.checkDependents(ctx, decided.object, decided.actions); isConflict(err) {
		return reconcile.Result{RequeueAfter: state.backoff.conflicted()}, nil
	} else if err != nil {
		return reconcile.Result{}, err
	}
	done, wait, err := r.admit(ctx, key, state, decided)
	if err != nil || wait > 0 {
		return reconcile.Result{RequeueAfter: wait}, err
	}
	applied := 0
	defer func() {
		done(applied)
		r.recordActions(decided, decided.actions[:applied])
	}()
	for applied < len(decided.actions) {
		count, merged, err := r.applyNext(ctx, state, decided.actions[applied:])
		applied += count
		switch {
		case err == nil:
			r.engine.pacer.recordStep(decided.object, r.engine.now())
			r.engine.pacer.starts.keepBusy(state.cluster, r.engine.pacer.progressDebounce())
		case r.noLongerOwned(ctx):
			return reconcile.Result{}, nil
		case merged, isConflict(err) && (state.backoff.conflicts < conflictsBeforeFailure || !isRejected(err)):
			r.log.V(1).Info("the object has changed; planning again", "object", key.String(), "action", decided.actions[applied].String(), "error", err.Error())
			return reconcile.Result{RequeueAfter: state.backoff.conflicted()}, nil
		default:
			return r.recordFailure(key, state, decided, decided.actions[applied], err), nil
		}
	}
	state.failure = nil
	if first, ok := r.eventTimes.take(key); ok {
		eventToApplied.WithLabelValues(r.name).Observe(r.engine.now().Sub(first).Seconds())
	}
	pause, repeated := state.backoff.succeeded(hash, targets, r.engine.now())
	if repeated {
		plansRepeated.WithLabelValues(r.name).Inc()
	}
	return reconcile.Result{RequeueAfter: pause}, nil
}

// applyNext carries out the first action, with those that can go with it. It returns how many precede the first failure, and whether they
// were merged into one request.
func (r *reconciler) applyNext(ctx context.Context, state *objectState, actions []plan.Action) (count int, merged bool, err error) {
	action, count := actions[0], 1
	// After a refusal each action has its own request, so that it stops no earlier one, and the failure names the right one.
	if state.failure == nil && state.backoff.conflicts == 0 {
		if together := plan.FirstGroup(actions); len(together) > 1 && r.onApplied == nil { // a simulation needs one order
			count, err = r.applyTogether(ctx, together)
			return count, false, err
		}
		action, count = mergePatches(actions)
	}
	err = r.applyAction(ctx, state, r.engine.completers.complete(action))
	countAction(r.name, actions[0], err)
	if err != nil {
		return 0, count > 1, err
	}
	return count, count > 1, nil
}

// applyNothing finishes a plan without actions.
func (r *reconciler) applyNothing(key Key, state *objectState, decided *decision) reconcile.Result {
	state.conditions = nil
	state.backoff.idle()
	r.eventTimes.take(key)
	if state.failure != nil {
		// The status still shows the failure, and no event will trigger the next reconcile.
		state.failure = nil
		return reconcile.Result{RequeueAfter: time.Millisecond}
	}
	if !decided.recheck.IsZero() {
		return reconcile.Result{RequeueAfter: max(decided.recheck.Sub(r.engine.now()), 10*time.Millisecond)}
	}
	return reconcile.Result{}
}

// errObjectChanged reports that an object has changed since the plan was made.
var errObjectChanged = errors.New("the object has changed since it was read")

// isConflict reports an error that a new plan from the current objects solves.
func isConflict(err error) bool {
	return apierrors.IsConflict(err) || errors.Is(err, errObjectChanged)
}

// conflictsBeforeFailure is the number of rejected patches in a row that count as conflicts. The
// server gives the same answer to a patch whose tests fail and to one that would make the object
// invalid, and no new plan solves the latter.
const conflictsBeforeFailure = 6

func isRejected(err error) bool { return apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) }

// hashActions identifies a list of actions with all values in them.
func hashActions(actions []plan.Action) string {
	hash := sha256.New()
	for _, action := range actions {
		fmt.Fprintln(hash, action)
		if err := json.NewEncoder(hash).Encode(action); err != nil {
			fmt.Fprintf(hash, "%+v\n", action)
		}
	}
	return string(hash.Sum(nil))
}

// targetsOf identifies the verbs and targets of a plan's actions. It includes the generation of the
// object, so that a corrected spec does not wait for the backoff.
func targetsOf(decided *decision) string {
	var out strings.Builder
	fmt.Fprintln(&out, decided.object.GetGeneration())
	for _, action := range decided.actions {
		fmt.Fprintln(&out, action.Verb(), action.Target())
		if operate, ok := action.(plan.Operate); ok {
			fmt.Fprintln(&out, operate)
		}
	}
	return out.String()
}

// applyAction carries out one action if this process still owns the object.
func (r *reconciler) applyAction(ctx context.Context, state *objectState, action plan.Action) error {
	if r.noLongerOwned(ctx) {
		return errNotOwned
	}
	err := r.write(ctx, state, action)
	if err == nil && r.onApplied != nil {
		r.onApplied(action)
	}
	return plan.WithoutSecrets(err, action)
}

// write sends an action to the API server or the operator that carries it out, and adds it to the
// pending writes.
func (r *reconciler) write(ctx context.Context, state *objectState, action plan.Action) error {
	if operate, ok := action.(plan.Operate); ok {
		operator, ok := r.engine.options.Operators[operate.System]
		if !ok {
			return fmt.Errorf("%s: this process has no operator for system %q", operate, operate.System)
		}
		return operator.Operate(ctx, operate.Operation)
	}
	target := action.Target()
	if target.Cluster.Name == "" {
		starts, began := r.engine.pacer.starts, r.engine.now()
		defer starts.beginWork(state.id, state.cluster)()
		defer func() { starts.noteWrite(r.engine.now().Sub(began)) }()
	}
	writer, err := r.writerFor(ctx, target)
	if err != nil {
		return err
	}
	fieldManager := r.fieldManager
	if apply, ok := action.(plan.Apply); ok {
		fieldManager = plan.FieldManager(r.name, apply.Aspect)
	}
	if err := r.checkOwners(ctx, state, action); err != nil {
		return err
	}
	var result *pendingWrite
	err = r.engine.webhooks.guard(target, func() (err error) {
		result, err = request(ctx, writer, action, client.FieldOwner(fieldManager))
		return err
	})
	if err != nil || result == nil || target.Cluster.Name != "" {
		return err
	}
	result.sentAt = r.engine.now()
	state.pendingWrites = append(state.pendingWrites, *result)
	return nil
}

func (r *reconciler) writerFor(ctx context.Context, target plan.Ref) (client.Client, error) {
	if target.Cluster.Name == "" {
		return r.engine.writer, nil
	}
	if r.engine.options.Workloads == nil {
		return nil, fmt.Errorf("write %s: %w", target, ErrNotConnected)
	}
	return r.engine.options.Workloads.Writer(ctx, target.Cluster)
}
