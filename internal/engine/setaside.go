// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// setAsideAspect owns the condition.
	setAsideAspect = "crashes"
	// setAsideRecheck finds the changes that cause no event for the controller.
	setAsideRecheck = 2 * time.Second
	turnRecheck     = 20 * time.Millisecond
)

func (r *reconciler) idOf(key Key) reconcileID {
	return reconcileID{Controller: r.name, Namespace: key.Namespace, Name: key.Name}
}

// reconcileRecorded reconciles a key unless the object is set aside.
func (r *reconciler) reconcileRecorded(ctx context.Context, key Key) (reconcile.Result, error) {
	record, id := r.engine.options.Crashes, r.idOf(key)
	if record == nil {
		return r.reconcileKey(ctx, key)
	}
	var object client.Object
	version := ""
	if record.isSuspect(id) {
		object = r.engine.newObject(r.kind)
		if err := r.engine.cache.Get(ctx, key, object); client.IgnoreNotFound(err) != nil {
			return reconcile.Result{}, fmt.Errorf("%s %s: %w", r.kind.Kind, key, err)
		}
		// A deletion raises the generation.
		sum := sha256.Sum256(fmt.Appendln(nil, record.program, object.GetUID(), object.GetGeneration(), object.GetLabels(), object.GetAnnotations()))
		version = fmt.Sprintf("%x", sum[:8])
	}
	switch record.begin(id, version) {
	case waitsForTurn:
		return reconcile.Result{RequeueAfter: turnRecheck}, nil
	case isSetAside:
		return reconcile.Result{RequeueAfter: setAsideRecheck}, r.reportSetAside(ctx, key, object)
	default:
		defer record.end(id)
		return r.reconcileKey(ctx, key)
	}
}

func (r *reconciler) reportSetAside(ctx context.Context, key Key, object client.Object) error {
	target := fmt.Sprintf("--namespace %s %s.%s %s", key.Namespace, strings.ToLower(r.kind.Kind), r.kind.Group, key.Name)
	// slipway.dev/retry is an annotation that users set to a new value, so that a controller tries an object again that it has
	// set aside. No code reads it: any change of the annotations has this effect.
	message := fmt.Sprintf("the process crashed repeatedly while controller %s reconciled this object, so that controller skips it; "+
		"a change of the object tries it again; after a change of an object that it uses, run: kubectl annotate --overwrite %s slipway.dev/retry=$(date +%%s)", r.name, target)
	if object.GetDeletionTimestamp() != nil {
		message += "; to delete it without any cleanup, remove its finalizers"
	}
	state, outcome := r.state(key), plan.Outcome{Kind: plan.Blocked, Reason: clusterv1.RepeatedCrashesReason, Message: message}
	r.countPlan(outcome)
	r.logOutcome(key, state, &decision{object: object, outcome: outcome})

	conditions, hasConditions := conditionsOf(object)
	writesStatus := slices.ContainsFunc(r.outputs, func(o Output) bool { return o.Kind == r.kind.GroupKind() && slices.Contains(o.Verbs, "patch status") })
	if !hasConditions || !writesStatus {
		return nil
	}
	// A condition of another controller stays until that one removes it.
	if i := slices.IndexFunc(conditions, func(c metav1.Condition) bool { return c.Type == clusterv1.SetAsideCondition }); i >= 0 {
		if !r.showsSetAside(object) || conditions[i].ObservedGeneration == object.GetGeneration() {
			return nil
		}
	}
	intent := plan.IntentFor(r.kind, object)
	intent.Object["status"] = map[string]any{"conditions": []any{map[string]any{
		"type": clusterv1.SetAsideCondition, "status": string(metav1.ConditionTrue), "reason": clusterv1.RepeatedCrashesReason, "message": message,
		"observedGeneration": object.GetGeneration(), "lastTransitionTime": r.engine.now().UTC().Format(time.RFC3339),
	}}}
	return r.applyAction(ctx, state, plan.Apply{Object: intent, Subresource: "status", Aspect: setAsideAspect, Reason: "it crashes the process"})
}

// conditionsOf returns status.conditions, if the type of the object has this field.
func conditionsOf(object client.Object) (conditions []metav1.Condition, exists bool) {
	if status := reflect.ValueOf(object).Elem().FieldByName("Status"); status.IsValid() {
		if field := status.FieldByName("Conditions"); field.IsValid() {
			if optional, isPointer := field.Interface().(*[]metav1.Condition); isPointer {
				return ptr.Deref(optional, nil), true
			}
			conditions, exists = field.Interface().([]metav1.Condition)
		}
	}
	return conditions, exists
}

// showsSetAside reports whether the object has the condition from this controller, of any process.
func (r *reconciler) showsSetAside(object client.Object) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == r.setAsideManager })
}

// removeSetAside removes the condition after a reconcile that the process has survived.
func (r *reconciler) removeSetAside(ctx context.Context, state *objectState, object client.Object) error {
	if !r.showsSetAside(object) {
		return nil
	}
	err := r.applyAction(ctx, state, plan.Apply{Object: plan.IntentFor(r.kind, object), Subresource: "status", Aspect: setAsideAspect, Reason: "it is reconciled again"})
	if isConflict(err) {
		return nil // the reconcile has removed the last finalizer
	}
	return client.IgnoreNotFound(err)
}
