// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
)

// writeStatus writes the status of a plan if the object shows another one and the write is due.
// Otherwise requeueForPending makes sure that it is written later.
func (r *reconciler) writeStatus(ctx context.Context, state *objectState, decided *decision) error {
	live := plan.LiveObject(r.kind, decided.object, "status")
	if !plan.NeedsApply(live, decided.status, r.fieldManager, "status") {
		state.status.upToDate()
		return nil
	}
	if decided.deferred != nil {
		decided.deferred()
	}
	now := r.engine.now()
	pacer, urgency := &r.engine.pacer, r.urgency(live, decided, state.failure != nil)
	if shown, _ := live.Object["status"].(map[string]any); urgency >= debounced && r.engine.pacer.isStarting(decided.object, shown, now) {
		if until := pacer.quietAt(decided.object, now); until.After(now) {
			state.status.hold(decided.status, now, until)
			return nil
		}
	}
	state.status.cluster = state.cluster
	if !state.status.isDue(decided.status, urgency, pacer, now) {
		return nil
	}
	err := r.applyStatus(ctx, state, decided.status, decided.outcome.Reason)
	pacer.recordDuration(r.engine.now().Sub(now))
	pacer.starts.noteWrite(r.engine.now().Sub(now))
	if err == nil {
		state.status.written(decided.status, now)
		if urgency < debounced {
			pacer.recordStep(decided.object, r.engine.now())
		}
	}
	return err
}

// flushStatus writes a pending status when the engine can make no new plan, so that the object shows
// its last known state. The next reconcile retries a failed write.
func (r *reconciler) flushStatus(ctx context.Context, state *objectState) {
	if state.status.pending == nil {
		return
	}
	if err := r.applyStatus(ctx, state, state.status.pending.object, "it is the last known status"); err == nil {
		state.status.pending = nil
	}
}

func (r *reconciler) applyStatus(ctx context.Context, state *objectState, status *unstructured.Unstructured, reason string) error {
	action := plan.Apply{Object: status, Subresource: "status", Reason: reason}
	err := r.applyAction(ctx, state, action)
	countAction(r.name, action, err)
	return err
}

// urgency is how soon the engine writes a status.
type urgency int

const (
	immediately urgency = iota
	soon                // after the debounce time
	debounced           // after the longer debounce time of objects in progress
	inSlot              // as debounced, and in the object's slot
)

// statusFields are the status fields that the engine does not write immediately; see Controller.
type statusFields struct{ debounced, prompt []string }

// urgency follows from the changed fields. Problems that need a person are written soon.
func (r *reconciler) urgency(live *unstructured.Unstructured, decided *decision, failed bool) urgency {
	before, _ := live.Object["status"].(map[string]any)
	after, _ := decided.status.Object["status"].(map[string]any)
	result := inSlot
	// Some controllers report the pause in another condition than Paused.
	otherPause := decided.outcome.Reason == clusterv1.PausedReason && !isPaused(after)
	switch {
	case len(before) == 0 && (isPaused(after) || otherPause):
		return debounced // a move writes the status of its copy in a moment, and no controller acts on it before
	case r.hasArrived(decided, before, after) && r.engine.pacer.ownerAwaits(decided.object, before, after, r.engine.now()):
		return immediately
	case decided.outcome.Kind == plan.Blocked, failed, goalLost(before, after), r.hasArrived(decided, before, after):
		result = soon
	case otherPause, isPaused(before) != isPaused(after), isPaused(after) && pausedGeneration(before) != pausedGeneration(after):
		result = soon // a move waits for it
	case before == nil:
		result = debounced // others may wait for the first status
	case decided.outcome.Reason == starts.WaitingReason:
		result = debounced // commands explain the wait by it
	}
	for _, fields := range []map[string]any{after, before} {
		for field := range fields {
			value, stated := after[field]
			if stated && plan.Covers(before[field], value, field) {
				continue
			}
			result = min(result, r.statusFields.urgency(field, before[field] != nil))
		}
	}
	return result
}

// hasArrived reports whether a status is the final one. A MachineSet has no goal condition, and converges as soon as its Machines
// exist, so its first status waits for them.
func (r *reconciler) hasArrived(decided *decision, before, after map[string]any) bool {
	machines := conditionStatus(after, clusterv1.MachinesReadyCondition)
	early := len(before) == 0 && machines != "" && machines != metav1.ConditionTrue && r.engine.pacer.isNew(decided.object, r.engine.now())
	return decided.outcome.Kind == plan.Converged && goalsReached(after) && !early
}

// urgency returns how soon to write a changed field.
func (f statusFields) urgency(field string, shown bool) urgency {
	isDebounced := slices.Contains(f.debounced, field)
	switch {
	case slices.Contains(f.prompt, field) && (shown || !isDebounced):
		return soon
	case isDebounced:
		return inSlot
	default:
		return immediately
	}
}

// goalConditions are true when an object has reached its desired state.
var goalConditions = []string{"Available", "Ready"}

// goalLost reports whether a goal condition was true and is not any longer.
func goalLost(before, after map[string]any) bool {
	return slices.ContainsFunc(goalConditions, func(goal string) bool {
		return conditionStatus(before, goal) == metav1.ConditionTrue && conditionStatus(after, goal) != metav1.ConditionTrue
	})
}

// goalsReached reports whether all goal conditions in a status are true.
func goalsReached(status map[string]any) bool {
	return !slices.ContainsFunc(goalConditions, func(goal string) bool {
		current := conditionStatus(status, goal)
		return current != "" && current != metav1.ConditionTrue
	})
}

func isPaused(status map[string]any) bool {
	return conditionStatus(status, clusterv1.PausedCondition) == metav1.ConditionTrue
}

func pausedGeneration(status map[string]any) any {
	return findCondition(status, clusterv1.PausedCondition)["observedGeneration"]
}

// conditionStatus returns the status of a condition; empty when there is no such condition.
func conditionStatus(status map[string]any, conditionType string) metav1.ConditionStatus {
	current, _ := findCondition(status, conditionType)["status"].(string)
	return metav1.ConditionStatus(current)
}

func findCondition(status map[string]any, conditionType string) map[string]any {
	list, _ := status["conditions"].([]any)
	for _, item := range list {
		if condition, _ := item.(map[string]any); condition["type"] == conditionType {
			return condition
		}
	}
	return nil
}

// addCondition appends a condition to the intent of a status.
func addCondition(intent *unstructured.Unstructured, c metav1.Condition) {
	status := intent.Object["status"].(map[string]any)
	list, _ := status["conditions"].([]any)
	fields := map[string]any{
		"type": c.Type, "status": string(c.Status), "reason": c.Reason, "message": c.Message, "lastTransitionTime": c.LastTransitionTime.ToUnstructured(),
	}
	if c.ObservedGeneration != 0 { // a move leaves it out, and a 0 would be written again and again
		fields["observedGeneration"] = c.ObservedGeneration
	}
	status["conditions"] = append(list, fields)
}

// conditionUpdates returns the applied objects of a plan that only writes conditions of other objects;
// nil when it does more.
func conditionUpdates(actions []plan.Action) []any {
	updates := make([]any, len(actions))
	for i, action := range actions {
		apply, ok := action.(plan.Apply)
		if !ok || apply.Subresource != "status" {
			return nil
		}
		updates[i] = apply.Object.Object
	}
	return updates
}

// isConclusive reports whether one of the conditionUpdates has no condition that is Unknown.
func isConclusive(update any) bool {
	status, _ := update.(map[string]any)["status"].(map[string]any)
	list, _ := status["conditions"].([]any)
	return !slices.ContainsFunc(list, func(item any) bool {
		condition, _ := item.(map[string]any)
		return condition["status"] == string(metav1.ConditionUnknown)
	})
}

// conditionsFactor multiplies the debounce time of conditions on other objects.
const conditionsFactor = 3

// debounceConditions reports whether a plan only writes conditions of other objects and must wait, as
// details of a status do.
func (r *reconciler) debounceConditions(state *objectState, decided *decision) bool {
	updates, now := conditionUpdates(decided.actions), r.engine.now()
	if len(updates) > 0 {
		state.conditions = state.conditions.next(hashFields(updates), now, conditionsFactor*r.engine.pacer.debounce())
		until := r.engine.pacer.quietAt(decided.object, r.engine.now())
		if until.After(state.conditions.due) && r.engine.pacer.isNew(decided.object, now) && !slices.ContainsFunc(updates, isConclusive) {
			state.conditions.due = until
		}
		if state.conditions.due.After(now) {
			return true
		}
	}
	state.conditions = nil
	return false
}
