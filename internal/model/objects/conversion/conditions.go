// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"reflect"
	"slices"
	"strings"
	"time"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

const statusTrue, statusFalse = "True", "False"

// oldCondition is a condition in v1beta1, where True is always the good state. One without a type is omitted.
type oldCondition struct {
	conditionType, status, severity, reason, message, since string
}

func (c oldCondition) asObject() object {
	result := object{"type": c.conditionType, "status": c.status, "lastTransitionTime": c.since}
	for name, text := range map[string]string{"severity": c.severity, "reason": c.reason, "message": c.message} {
		if text != "" && c.status != statusTrue {
			result[name] = text
		}
	}
	return result
}

// observed has the conditions of a stored status.
type observed struct {
	types      []string
	conditions map[string]oldCondition
	// initializing is true until the object has reached all steps of status.initialization.
	initializing bool
}

func observe(stored object) observed {
	o := observed{conditions: map[string]oldCondition{}}
	items, _ := stored["conditions"].([]any)
	for _, one := range items {
		item, _ := one.(object)
		c := oldCondition{getString(item, "type"), getString(item, "status"), "", getString(item, "reason"), getString(item, "message"), getString(item, "lastTransitionTime")}
		if c.status != "" && c.since != "" {
			o.types, o.conditions[c.conditionType] = append(o.types, c.conditionType), c
		}
	}
	steps, _ := stored["initialization"].(object)
	phase := getString(stored, "phase")
	o.initializing = phase == "Pending" || phase == "Provisioning" || o.conditions[clusterv1.ControlPlaneInitializedCondition].status == statusFalse
	for _, done := range steps {
		o.initializing = o.initializing || done == false
	}
	return o
}

// as returns a condition of v1beta2 under its old type.
func (o observed) as(source, oldType string) oldCondition {
	c, found := o.conditions[source]
	if !found {
		return oldCondition{}
	}
	c.conditionType = oldType
	if c.status == statusFalse {
		c.severity = o.severity(c.reason)
	}
	return c
}

func (o observed) same(conditionType string) oldCondition { return o.as(conditionType, conditionType) }

// unless returns a condition that is False while a condition of v1beta2, such as ScalingUp, is True.
func (o observed) unless(source, oldType string) oldCondition {
	c, found := o.conditions[source]
	if !found {
		return oldCondition{}
	}
	c.conditionType = oldType
	switch c.status {
	case statusTrue:
		c.status, c.severity = statusFalse, "Info"
	case statusFalse:
		c.status = statusTrue
	}
	return c
}

// severity separates faults (Error) and lost health (Warning) from expected waits (Info).
func (o observed) severity(reason string) string {
	switch {
	case strings.HasSuffix(reason, "Error"), strings.HasSuffix(reason, "Failed"), strings.HasSuffix(reason, "Failure"),
		strings.HasPrefix(reason, "Invalid"), reason == clusterv1.ObjectDeletedReason:
		return "Error"
	case o.initializing, strings.HasPrefix(reason, "Waiting"), reason == clusterv1.DeletingReason, reason == clusterv1.NotInitializedReason:
		return "Info"
	default:
		return "Warning"
	}
}

// summary returns the worst of the conditions under another type; if all are True, the one that changed last.
func summary(oldType string, parts ...oldCondition) oldCondition {
	rank := func(c oldCondition) int {
		return slices.Index([]string{statusTrue, "Unknown", "FalseInfo", "FalseWarning", "FalseError"}, c.status+c.severity)
	}
	var worst oldCondition
	for _, c := range parts {
		if rank(c) > rank(worst) || c.status == statusTrue && worst.status == statusTrue && later(c.since, worst.since) {
			worst = c
		}
	}
	if worst.conditionType != "" {
		worst.conditionType = oldType
	}
	return worst
}

func later(a, b string) bool {
	first, _ := time.Parse(time.RFC3339, a)
	second, _ := time.Parse(time.RFC3339, b)
	return first.After(second)
}

// ready returns the condition Ready as a summary of the parts, followed by them. It is omitted until the first part
// exists, because an object that no controller has reconciled is not ready.
func (o observed) ready(parts ...oldCondition) []oldCondition {
	if parts[0].conditionType == "" {
		return parts
	}
	deleting := o.unless(clusterv1.DeletingCondition, clusterv1.DeletingCondition)
	if deleting.status == statusTrue {
		deleting = oldCondition{}
	}
	return append([]oldCondition{summary(clusterv1.ReadyCondition, append([]oldCondition{deleting}, parts...)...)}, parts...)
}

func (o observed) resized() oldCondition {
	return summary("Resized", o.unless(clusterv1.ScalingUpCondition, "Resized"), o.unless(clusterv1.ScalingDownCondition, "Resized"))
}

// sameConditions is for kinds whose conditions have the same meaning in both versions.
func sameConditions(o observed) []oldCondition {
	var all []oldCondition
	for _, conditionType := range o.types {
		if conditionType != clusterv1.PausedCondition && conditionType != clusterv1.DeletingCondition {
			all = append(all, o.same(conditionType))
		}
	}
	return all
}

// clusterConditions does not include workers in Ready: users wait for it before they install the Pod network.
func clusterConditions(o observed) []oldCondition {
	return append(o.ready(o.as(clusterv1.ControlPlaneAvailableCondition, "ControlPlaneReady"), o.same(clusterv1.InfrastructureReadyCondition)),
		o.same(clusterv1.ControlPlaneInitializedCondition), o.same(clusterv1.TopologyReconciledCondition))
}

func classConditions(o observed) []oldCondition {
	return []oldCondition{o.as(clusterv1.VariablesReadyCondition, "VariablesReconciled"), o.same(clusterv1.RefVersionsUpToDateCondition)}
}

// deletionSteps maps the reasons of a Machine's condition Deleting to the old condition of that step and its reason.
// Controllers of deletion hooks wait for these.
var deletionSteps = map[string]oldCondition{
	clusterv1.WaitingForPreDrainHookReason:     {conditionType: "PreDrainDeleteHookSucceeded", reason: "WaitingExternalHook"},
	clusterv1.DrainingNodeReason:               {conditionType: "DrainingSucceeded", reason: "Draining"},
	clusterv1.WaitingForVolumeDetachReason:     {conditionType: "VolumeDetachSucceeded", reason: "WaitingForVolumeDetach"},
	clusterv1.WaitingForPreTerminateHookReason: {conditionType: "PreTerminateDeleteHookSucceeded", reason: "WaitingExternalHook"},
}

func machineConditions(o observed) []oldCondition {
	all := o.ready(o.same(clusterv1.InfrastructureReadyCondition), o.as(clusterv1.BootstrapConfigReadyCondition, "BootstrapReady"),
		o.same(clusterv1.HealthCheckSucceededCondition), o.same(clusterv1.OwnerRemediatedCondition))
	for _, conditionType := range []string{
		clusterv1.NodeHealthyCondition, controlplanev1.APIServerPodHealthyCondition, controlplanev1.ControllerManagerPodHealthyCondition,
		controlplanev1.SchedulerPodHealthyCondition, controlplanev1.EtcdPodHealthyCondition, controlplanev1.EtcdMemberHealthyCondition,
	} {
		all = append(all, o.same(conditionType))
	}
	if step, found := deletionSteps[o.conditions[clusterv1.DeletingCondition].reason]; found {
		waiting := o.unless(clusterv1.DeletingCondition, step.conditionType)
		waiting.reason = step.reason
		all = append(all, waiting)
	}
	return all
}

func machineSetConditions(o observed) []oldCondition {
	return o.ready(o.resized(), o.same(clusterv1.MachinesReadyCondition))
}

func machineDeploymentConditions(o observed) []oldCondition {
	return o.ready(o.same(clusterv1.AvailableCondition))
}

func machinePoolConditions(o observed) []oldCondition {
	return o.ready(o.same(clusterv1.InfrastructureReadyCondition), o.as(clusterv1.BootstrapConfigReadyCondition, "BootstrapReady"),
		o.as(clusterv1.AvailableCondition, "ReplicasReady"))
}

// controlPlaneConditions does not include MachinesReady in Ready, because that needs the Pod network in v1beta2.
func controlPlaneConditions(o observed) []oldCondition {
	return append(o.ready(o.same(clusterv1.AvailableCondition), o.same(controlplanev1.CertificatesAvailableCondition), o.resized(),
		o.unless(clusterv1.RollingOutCondition, "MachinesSpecUpToDate")),
		o.same(clusterv1.MachinesReadyCondition), o.same(controlplanev1.ControlPlaneComponentsHealthyCondition), o.same(controlplanev1.EtcdClusterHealthyCondition))
}

// mergeConditions returns the computed conditions and the ones that clients wrote. Of two with one type, the written one
// counts only until the computed one changes.
func mergeConditions(computed []oldCondition, written []any) []any {
	var all []any
	for _, c := range computed {
		if c.conditionType == "" {
			continue
		}
		shown := c.asObject()
		written = slices.DeleteFunc(written, func(one any) bool {
			item, _ := one.(object)
			if item["type"] == c.conditionType && later(getString(item, "lastTransitionTime"), c.since) {
				shown = item
			}
			return item["type"] == c.conditionType
		})
		all = append(all, shown)
	}
	return append(all, written...)
}

// withoutComputed removes the conditions that a client has only read and sent back, or reduces them to their stored copies.
func withoutComputed(written []any, computed []oldCondition, copies []contract.ConditionCopy) []any {
	var kept []any
	for _, one := range written {
		i := slices.IndexFunc(computed, func(c oldCondition) bool { return c.conditionType != "" && reflect.DeepEqual(one, c.asObject()) })
		if i < 0 {
			kept = append(kept, one)
		} else if c := computed[i]; slices.ContainsFunc(copies, func(stored contract.ConditionCopy) bool { return stored.OldType == c.conditionType }) {
			kept = append(kept, oldCondition{conditionType: c.conditionType, status: c.status, since: c.since}.asObject())
		}
	}
	return kept
}
