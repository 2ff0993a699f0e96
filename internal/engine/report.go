// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// logOutcome logs an outcome once, and records an event when it is Blocked.
func (r *reconciler) logOutcome(key Key, state *objectState, decided *decision) {
	state.violations = ""
	// Condition updates are planned in each reconcile until they are written.
	if state.outcome == decided.outcome && (len(decided.actions) == 0 || len(conditionUpdates(decided.actions)) > 0) {
		return
	}
	if state.outcome != decided.outcome && decided.outcome.Kind == plan.Blocked {
		r.event(decided.object, "Warning", decided.outcome.Reason, "Plan", withoutAdvice(decided.outcome.Message, decided.status))
	}
	state.outcome = decided.outcome
	actions := make([]string, len(decided.actions))
	for i, action := range decided.actions {
		actions[i] = action.String()
	}
	values := []any{"object", key.String(), "reason", decided.outcome.Reason}
	if decided.outcome.Message != "" {
		values = append(values, "message", decided.outcome.Message)
	}
	if len(actions) > 0 {
		values = append(values, "actions", actions)
	}
	r.log.Info(string(decided.outcome.Kind), values...)
}

// reportWarning records an event for a new or changed warning. Its action differs from that of a blocked
// object, because the object still works.
func (r *reconciler) reportWarning(key Key, state *objectState, decided *decision) {
	identity := decided.warning
	if identity.Key != "" {
		identity.Message = ""
	}
	if state.warning == identity {
		return
	}
	state.warning = identity
	if warning := decided.warning; warning != (plan.Warning{}) {
		r.event(decided.object, "Warning", warning.Reason, "Warn", withoutAdvice(warning.Message, decided.status))
		r.log.Info("Warning", "object", key.String(), "reason", warning.Reason, "message", warning.Message)
	}
}

// rejectPlan reports a plan that violates a rule. Other objects are not affected.
func (r *reconciler) rejectPlan(ctx context.Context, key Key, state *objectState, decided *decision) reconcile.Result {
	text := fmt.Sprint(decided.violations)
	if state.violations != text {
		state.violations = text
		r.log.Error(nil, "the engine rejects a plan that violates an invariant; this is a defect in Slipway, please report it with this log line",
			"object", key.String(), "violations", decided.violations, "plan", decided.text())
		r.event(decided.object, "Warning", "PlanRefused", "Plan", text)
	}
	r.reportWithoutPlan(ctx, state, decided.object, outcomes.New(r.name, outcomes.Blocked, facts.Subject{}, "PlanRefused",
		"its plan violates a rule; this is a defect in Slipway, please report it with the log of the controllers: "+text))
	plansRefused.WithLabelValues(r.name).Inc()
	return reconcile.Result{RequeueAfter: 30 * time.Second}
}

// recordFailure adds a failed action to the next snapshot, and logs it once.
func (r *reconciler) recordFailure(key Key, state *objectState, decided *decision, action plan.Action, err error) reconcile.Result {
	now := r.engine.now()
	failure := &plan.Failure{Action: action.String(), Key: plan.KeyOf(action), Reason: "ActionFailed", Message: err.Error(), At: now}
	var reasoned interface{ FailureReason() string }
	if errors.As(err, &reasoned) {
		failure.Reason = reasoned.FailureReason()
	}
	message := failure.Action + ": " + failure.Message
	count, isNew := state.backoff.failed(targetsOf(decided), message, now)
	if isNew {
		r.log.Error(err, "action failed", "object", key.String(), "action", failure.Action, "reason", failure.Reason)
		r.event(decided.object, "Warning", failure.Reason, "Act", message)
	}
	failure.Count = count
	state.failure, state.refused = failure, false
	// The next plan shows the failure in the status. The backoff delays its actions.
	return reconcile.Result{RequeueAfter: 10 * time.Millisecond}
}

// event records an event. The API accepts 1024 bytes of text.
func (r *reconciler) event(object client.Object, eventType, reason, action, text string) {
	const limit = 1000
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + " ..."
	}
	r.recorder.Eventf(object, nil, eventType, reason, action, "%s", text)
}

// recordActions records one event for all actions of a plan that people want to see. The others are
// only logged, because each event is an object that the API server stores.
func (r *reconciler) recordActions(decided *decision, applied []plan.Action) {
	var shown []plan.Action
	// It is no news that a new object creates the parts in its first spec.
	first := decided.object.GetGeneration() == 1 && r.engine.pacer.isNew(decided.object, r.engine.now())
	for _, action := range applied {
		if _, creates := action.(plan.Create); creates && first {
			continue
		}
		if needsEvent(decided.object, action) {
			shown = append(shown, action)
		}
	}
	if len(shown) > 0 {
		r.event(decided.object, "Normal", decided.outcome.Reason, "Act", describeActions(decided.object.GetNamespace(), shown))
	}
}

// needsEvent reports whether an action creates or deletes something for the object, or changes the
// spec of another object. References, conditions and finalizers need no event.
func needsEvent(object client.Object, action plan.Action) bool {
	target := action.Target()
	isData := target.Group == "" && (target.Kind == "Secret" || target.Kind == "ConfigMap")
	switch action := action.(type) {
	case plan.Create:
		return !isData && metav1.IsControlledBy(action.Object, object)
	case plan.Delete:
		return !isData && !action.NoEvent
	case plan.Apply:
		_, spec := action.Object.Object["spec"]
		return spec && target.UID != object.GetUID()
	case plan.Patch:
		return target.UID != object.GetUID() && slices.ContainsFunc(action.Operations, func(o plan.PatchOperation) bool {
			// Taints of a Node follow from its Machine.
			return o.Op != "test" && strings.HasPrefix(o.Path, "/spec/") && o.Path != "/spec/taints"
		})
	case plan.Operate:
		return !action.NoEvent
	default:
		return true
	}
}
