// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Failures and waits are part of each normal start. They go with the next write of the status, and get a write of their own only after these times.
const failureDelay, waitDelay = 15 * time.Second, 5 * time.Minute

// heldUp is the outcome of the last plans of an object.
type heldUp struct {
	// conditionType and reason are empty while nothing holds the controller up.
	conditionType, reason string
	// since is the time of the first of these plans; zero before the first plan of this process.
	since time.Time
}

// outcomeOf returns the outcome to publish; nil for none. A pause has a condition of its own.
func (r *reconciler) outcomeOf(state *objectState, decided *decision) *outcomes.Outcome {
	o, failure := decided.outcome, state.failure
	failing := failure != nil && len(decided.actions) > 0
	switch {
	case o.Kind == plan.Blocked:
		return new(outcomes.New(r.name, outcomes.Blocked, o.Awaited, o.Reason, o.Message))
	case failing && state.refused:
		return new(outcomes.New(r.name, outcomes.Blocked, facts.Subject{}, failure.Reason, failure.Message))
	case o.Failed != plan.Cause{}:
		return new(outcomes.New(r.name, outcomes.Failing, facts.Subject{}, o.Failed.Reason, o.Failed.Message))
	case failing:
		return new(outcomes.New(r.name, outcomes.Failing, facts.Subject{}, failure.Reason, failure.Action+": "+failure.Message))
	case o.Kind != plan.Waiting, o.Reason == clusterv1.PausedReason:
		return nil
	case o.Planned:
		return new(outcomes.New(r.name, outcomes.Planned, o.Awaited, o.Reason, o.Message))
	}
	return new(outcomes.New(r.name, outcomes.Waiting, o.Awaited, o.Reason, o.Message))
}

// publishOutcome adds the outcome to the planned status. An outcome that is not worth a write yet is left in decided.deferred instead.
func (r *reconciler) publishOutcome(state *objectState, decided *decision, now time.Time) {
	current, hasConditions := conditionsOf(decided.object)
	if !hasConditions {
		return
	}
	if o := decided.outcome; o.Fact != "" {
		addCondition(decided.status, conditions.Update(current, decided.object.GetGeneration(), now, o.Fact.Condition(o.Awaited, ""))[0])
	}
	shown, next := outcomes.Of(current, r.name), r.outcomeOf(state, decided)
	same := shown != nil && next != nil && shown.Type == next.Type && shown.Reason == next.Reason
	state.heldUp.follow(next, now)
	if same && (!state.planned || next.State != outcomes.Waiting) {
		state.heldUp.since = shown.LastTransitionTime.Time // the outcome is older than this process, or than a step in between
	}
	state.planned = true
	if next != nil {
		next.Condition = conditions.Update(nil, decided.object.GetGeneration(), state.heldUp.since, next.Condition)[0]
	}
	due, deferred := deferUntil(shown, next, decided.outcome.Kind, state.heldUp.since)
	if !deferred || !due.IsZero() && !due.After(now) {
		setOutcome(decided.status, next)
		return
	}
	setOutcome(decided.status, shown)
	decided.deferred = func() { setOutcome(decided.status, next) }
	decided.recheck = plan.Earliest(decided.recheck, due)
}

func (h *heldUp) follow(next *outcomes.Outcome, now time.Time) {
	var conditionType, reason string
	if next != nil {
		conditionType, reason = next.Type, next.Reason
	}
	otherError := next != nil && next.State == outcomes.Failing // it is no progress
	if h.since.IsZero() || h.since.After(now) || h.conditionType != conditionType || h.reason != reason && !otherError {
		h.since = now
	}
	h.conditionType, h.reason = conditionType, reason
}

// deferUntil reports whether an object may go on showing its outcome in place of the next one, and until when. The zero time means until another write.
func deferUntil(shown, next *outcomes.Outcome, kind plan.OutcomeKind, since time.Time) (due time.Time, deferred bool) {
	switch {
	case shown == nil && next == nil, next == nil && kind != plan.Acting, next != nil && next.State == outcomes.Blocked:
		return time.Time{}, false
	case shown != nil && next != nil && shown.Type == next.Type && shown.Reason == next.Reason && !next.LastTransitionTime.After(shown.LastTransitionTime.Time):
		return time.Time{}, next.State != outcomes.Failing // the message of a wait may count down
	case shown != nil && (shown.State == outcomes.Blocked || shown.State == outcomes.Failing):
		return time.Time{}, false
	case next != nil && next.State == outcomes.Failing:
		return since.Add(failureDelay), true
	case next != nil && next.State == outcomes.Planned && shown == nil:
		return time.Time{}, true
	}
	return since.Add(waitDelay), true
}

// setOutcome replaces all outcomes in a status, because a paused controller may repeat the conditions that it has read. The outcome may be nil.
func setOutcome(intent *unstructured.Unstructured, outcome *outcomes.Outcome) {
	status := intent.Object["status"].(map[string]any)
	if list, _ := status["conditions"].([]any); len(list) > 0 {
		status["conditions"] = slices.DeleteFunc(list, func(item any) bool {
			conditionType, _ := item.(map[string]any)["type"].(string)
			return outcomes.Is(metav1.Condition{Type: conditionType})
		})
	}
	if outcome != nil {
		addCondition(intent, outcome.Condition)
	}
}

// withdrawOutcome is for an object that a controller treats as missing, because it has no work for it.
func (r *reconciler) withdrawOutcome(ctx context.Context, key Key, state *objectState) error {
	object := r.engine.newObject(r.kind)
	if !r.watchedKinds[r.kind.GroupKind()] || r.engine.options.DryRun || r.engine.cache.Get(ctx, key, object, client.UnsafeDisableDeepCopy) != nil {
		return nil
	}
	if current, _ := conditionsOf(object); outcomes.Of(current, r.name) == nil {
		return nil
	}
	err := r.applyAction(ctx, state, plan.Apply{Object: plan.IntentFor(r.kind, object), Subresource: "status", Reason: "nothing holds its controller up"})
	if err == nil {
		err = r.removeSetAside(ctx, state, object)
	}
	if isConflict(err) || r.noLongerOwned(ctx) {
		return nil
	}
	return client.IgnoreNotFound(err)
}

// reportUnobserved publishes the error of a controller that has been unable to plan for some time.
func (r *reconciler) reportUnobserved(ctx context.Context, key Key, state *objectState, cause error) {
	outcome, now := outcomes.New(r.name, outcomes.Failing, facts.Subject{}, "ObserveFailed", cause.Error()), r.engine.now()
	state.heldUp.follow(&outcome, now)
	if now.Sub(state.heldUp.since) < failureDelay || ctx.Err() != nil {
		return
	}
	if object := r.engine.newObject(r.kind); r.engine.cache.Get(ctx, key, object) == nil {
		r.reportWithoutPlan(ctx, state, object, outcome)
	}
}

// reportWithoutPlan publishes an outcome beside the last status. It uses the field manager of SetAside, whose condition the next good plan removes.
func (r *reconciler) reportWithoutPlan(ctx context.Context, state *objectState, object client.Object, outcome outcomes.Outcome) {
	current, hasConditions := conditionsOf(object)
	shown := conditions.Find(current, outcome.Type)
	if !hasConditions || r.engine.options.DryRun || shown != nil && shown.Reason == outcome.Reason {
		return
	}
	intent := plan.IntentFor(r.kind, object)
	intent.Object["status"] = map[string]any{}
	addCondition(intent, conditions.Update(nil, object.GetGeneration(), r.engine.now(), outcome.Condition)[0])
	// The next attempt to plan repeats a failed write.
	_ = r.applyAction(ctx, state, plan.Apply{Object: intent, Subresource: "status", Aspect: setAsideAspect, Reason: "its controller has no plan"})
}
