// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// OrphansDependents reports whether an object is deleted without its dependents, as by kubectl
// delete --cascade=orphan. The finalizer stays until the garbage collector has removed the owner
// references from all dependents.
func OrphansDependents(owner metav1.Object) bool {
	return owner.GetDeletionTimestamp() != nil && slices.Contains(owner.GetFinalizers(), metav1.FinalizerOrphanDependents)
}

// DeletingCondition returns the Deleting condition of an object: the step of its deletion, and the
// last failure. The reason counts only while the object is being deleted.
func DeletingCondition(object metav1.Object, reason, message string, failure *plan.Failure) metav1.Condition {
	if object.GetDeletionTimestamp() == nil {
		return conditions.False(clusterv1.DeletingCondition, clusterv1.NotDeletingReason, "")
	}
	if failure != nil {
		message = strings.TrimPrefix(fmt.Sprintf("%s; %s failed: %s", message, failure.Action, failure.Message), "; ")
	}
	return conditions.True(clusterv1.DeletingCondition, reason, message)
}

// FailurePart adds the last failure to the summary of an object's conditions, without making it false.
func FailurePart(failure *plan.Failure) conditions.Part {
	failed := conditions.False("LastAction", failure.Reason, fmt.Sprintf("%s: %s", failure.Action, failure.Message))
	return conditions.Part{Type: failed.Type, Condition: &failed, InfoOnly: true}
}

// Finish removes the finalizer of a controller that has nothing left to clean up. When it is removed
// already, the object waits for the finalizers of others.
func Finish(kind schema.GroupVersionKind, object metav1.Object, finalizer, reason string) plan.Decision {
	if !slices.Contains(object.GetFinalizers(), finalizer) {
		return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("waiting for others to remove their finalizers from the %s: %s",
			kind.Kind, strings.Join(object.GetFinalizers(), ", ")))
	}
	return plan.Act(clusterv1.DeletionCompletedReason, "", plan.RemoveFinalizer(kind, object, finalizer, reason))
}

// DeleteDependents deletes the dependents of an object that is being deleted, and removes its
// finalizer when all of them are gone. The message is shown until then.
func DeleteDependents[T metav1.Object](kind schema.GroupVersionKind, owner metav1.Object, finalizer string,
	dependentKind schema.GroupVersionKind, dependents []T, waiting string,
) plan.Decision {
	if len(dependents) == 0 {
		return Finish(kind, owner, finalizer, fmt.Sprintf("all its %ss are gone", dependentKind.Kind))
	}
	if OrphansDependents(owner) {
		return plan.Wait(clusterv1.DeletingReason,
			fmt.Sprintf("it is deleted without its %ss: waiting for the garbage collector to remove the owner references from them", dependentKind.Kind))
	}
	var deletes []plan.Action
	for _, dependent := range dependents {
		if dependent.GetDeletionTimestamp() == nil {
			deletes = append(deletes, plan.Delete{
				Ref: plan.RefTo(dependentKind, dependent), Takes: plan.Elsewhere, Reason: fmt.Sprintf("its %s is being deleted", kind.Kind),
			})
		}
	}
	if len(deletes) > 0 {
		return plan.Act(clusterv1.DeletingReason, "", deletes...)
	}
	return plan.Wait(clusterv1.DeletingReason, waiting)
}

// DeletingReason returns the reason of the Deleting condition for an outcome of DeleteDependents, or of an object that is
// paused during its deletion.
func DeletingReason(outcome plan.Outcome) string {
	if outcome.Reason == clusterv1.DeletionCompletedReason {
		return clusterv1.DeletionCompletedReason
	}
	return clusterv1.DeletingReason
}
