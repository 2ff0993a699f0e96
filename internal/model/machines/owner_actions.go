// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// SetAutoscalerReplicas sets spec.replicas from the limits of the autoscaler if no client sets it; nil if nothing changes.
// desired is spec.replicas of the object; current and observedGeneration are from its status.
func SetAutoscalerReplicas(kind schema.GroupVersionKind, object metav1.Object, desired, current *int32, observedGeneration int64) plan.Action {
	if desired == nil {
		return nil
	}
	have, before := *desired, current
	if observedGeneration == 0 {
		before = nil
	}
	// The recorded number is better than the status, which may count fewer Machines than desired.
	if recorded, err := strconv.ParseInt(object.GetAnnotations()[clusterv1.DesiredReplicasAnnotation], 10, 32); err == nil {
		before = new(int32(recorded))
	}
	count, differs := AutoscalerReplicas(object, have, before)
	if !differs || object.GetAnnotations()[UnownedReplicasAnnotation] != "" {
		return nil
	}
	return plan.Patch{
		Ref: plan.RefTo(kind, object), Reason: "no client sets spec.replicas, so the autoscaler's limits apply",
		Operations: []plan.PatchOperation{
			{Op: "test", Path: "/metadata/uid", Value: string(object.GetUID())},
			// A client that now sets the same number changes only the owner of the field.
			{Op: "test", Path: "/metadata/resourceVersion", Value: object.GetResourceVersion()},
			{Op: "test", Path: "/spec/replicas", Value: have},
			{Op: "replace", Path: "/spec/replicas", Value: count},
		},
	}
}

// RecordReplicas records spec.replicas of an object that the autoscaler scales, because a client that applies
// the object without that field removes it. It returns nil if nothing changes.
func RecordReplicas(kind schema.GroupVersionKind, object metav1.Object, replicas int) plan.Action {
	recorded := map[string]string{clusterv1.DesiredReplicasAnnotation: strconv.Itoa(replicas)}
	if ReplicasUnowned(object) {
		recorded[UnownedReplicasAnnotation] = "true"
	}
	current := object.GetAnnotations()
	autoscaled := current[clusterv1.AutoscalerMinSizeAnnotation] != ""
	upToDate := current[clusterv1.DesiredReplicasAnnotation] == recorded[clusterv1.DesiredReplicasAnnotation] &&
		current[UnownedReplicasAnnotation] == recorded[UnownedReplicasAnnotation]
	if !autoscaled || upToDate {
		return nil
	}
	intent := plan.IntentFor(kind, object)
	intent.SetAnnotations(recorded)
	return plan.Apply{Object: intent, Aspect: "replicas", Reason: "to keep the number if a client applies the " + kind.Kind + " without it"}
}

// ApplyCondition applies the one condition of a Machine that an aspect of a controller owns. The zero condition removes it.
// It returns nil if nothing changes.
func ApplyCondition(machine *clusterv1.Machine, condition metav1.Condition, now time.Time, controller, aspect, reason string) plan.Action {
	if condition.Type == "" {
		return ApplyConditions(machine, nil, now, controller, aspect, reason)
	}
	return ApplyConditions(machine, []metav1.Condition{condition}, now, controller, aspect, reason)
}

// ApplyConditions is ApplyCondition for any number.
func ApplyConditions(machine *clusterv1.Machine, list []metav1.Condition, now time.Time, controller, aspect, reason string) plan.Action {
	manager := plan.FieldManager(controller, aspect)
	if len(list) == 0 && !slices.ContainsFunc(machine.ManagedFields, func(e metav1.ManagedFieldsEntry) bool { return e.Manager == manager }) {
		// A shortcut for most Machines of a large MachineSet.
		return nil
	}
	status := clusterv1.MachineStatus{}
	if len(list) > 0 {
		status.Conditions = conditions.Update(machine.Status.Conditions, machine.Generation, now, list...)
	}
	machineKind := clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)
	intent, err := plan.StatusIntent(machineKind, machine, &status)
	if err != nil || !plan.ObjectNeedsApply(machineKind, machine, intent, manager, "status") {
		return nil
	}
	return plan.Apply{Object: intent, Subresource: "status", Aspect: aspect, Reason: reason}
}
