// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

// Governor limits the actions of all controllers together, such as the number of replaced objects
// within some time. No single plan can keep such a limit.
type Governor interface {
	// Admit decides on all actions of a plan. If it admits them, the engine calls done once with the
	// number of actions that it carried out. It rejects them with a *LimitError; any other error means
	// that it cannot decide.
	Admit(context.Context, Admission) (done func(applied int), err error)
}

// Admission describes the plan to admit.
type Admission struct {
	// Object is the reconciled object.
	Object  client.Object
	Actions []plan.Action
	// HasRole reports whether a kind was resolved as a provider kind with a role.
	HasRole func(role string, kind schema.GroupKind) bool
}

// LimitError rejects the actions of a plan.
type LimitError struct {
	// Reason is a CamelCase word.
	Reason string
	// Message describes the solution. It is the same as long as the cause is.
	Message string
	// ActionIndex is the first action beyond the limit. All actions of the plan are rejected with it.
	ActionIndex int
	// Transient is true when the cause may disappear within seconds. The error is not reported then.
	Transient bool
}

func (e *LimitError) Error() string { return e.Message }

// transientRecheck is the pause after a transient error.
const transientRecheck = 500 * time.Millisecond

var actionsHeld = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "slipway_actions_held_total", Help: "Plans whose actions were rejected by a limit on the controllers, by controller and reason. Investigate any value other than 0.",
}, []string{"controller", "reason"})

func init() { metrics.Registry.MustRegister(actionsHeld) }

// limitTargets is the key of rejected actions in the backoff: each plan may have other targets.
const limitTargets = "rejected by the governor"

// admit asks the rule for losses and the governor. The next plan gets a rejection like a failure, to show it in the status.
// A wait other than 0 means that the actions must not be carried out now.
func (r *reconciler) admit(ctx context.Context, key Key, state *objectState, decided *decision) (done func(applied int), wait time.Duration, err error) {
	for i, action := range decided.actions {
		if refusal := losses.Refusal(plan.LossOf(action)); refusal != "" {
			return nil, r.recordRejection(key, state, decided, &LimitError{Reason: losses.RefusedReason, Message: refusal, ActionIndex: i}), nil
		}
	}
	governor := r.engine.options.Governor
	if governor == nil {
		return func(int) {}, 0, nil
	}
	done, err = governor.Admit(ctx, Admission{Object: decided.object, Actions: decided.actions, HasRole: r.engine.providerKinds.hasRole})
	var rejected *LimitError
	switch {
	case err == nil:
		return done, 0, nil
	case !errors.As(err, &rejected):
		return nil, 0, fmt.Errorf("%s %s: check the limits on the controllers: %w", r.kind.Kind, key, err)
	case rejected.Transient:
		return nil, transientRecheck, nil
	}
	return nil, r.recordRejection(key, state, decided, rejected), nil
}

// recordRejection logs rejected actions once, and returns the pause before the next plan.
func (r *reconciler) recordRejection(key Key, state *objectState, decided *decision, rejected *LimitError) time.Duration {
	now, action := r.engine.now(), decided.actions[rejected.ActionIndex]
	if wait := state.backoff.remaining("", limitTargets, now); wait > 0 && state.failure != nil {
		return wait
	}
	actionsHeld.WithLabelValues(r.name, rejected.Reason).Inc()
	r.countPlan(plan.Outcome{Kind: plan.Blocked, Reason: rejected.Reason, Message: rejected.Message})
	state.backoff.dropOldFailures(now) // a rejection after a while is a new one; no admission ends a series of them
	count, isNew := state.backoff.failed(limitTargets, rejected.Message, now)
	if isNew {
		r.log.Error(nil, string(plan.Blocked), "object", key.String(), "reason", rejected.Reason, "message", rejected.Message, "action", action.String())
		r.event(decided.object, "Warning", rejected.Reason, "Act", rejected.Message)
	}
	state.failure = &plan.Failure{Action: action.String(), Key: plan.KeyOf(action), Reason: rejected.Reason, Message: rejected.Message, At: now, Count: count}
	state.refused = true
	// The next plan shows the failure in the status.
	return 10 * time.Millisecond
}
