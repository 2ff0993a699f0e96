// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Replacement is the replacement of a Machine without any action of a user.
type Replacement struct {
	Machine string
	// HealthCheck is the MachineHealthCheck that requests it; empty if the Machine is already being deleted.
	HealthCheck string
	// Due is when the Machine becomes unhealthy; zero if it is unhealthy already.
	Due time.Time
	// AfterNode is true if the Node must become unhealthy first, and stay so for the Timeout. Due is then the earliest time.
	AfterNode bool
	Timeout   time.Duration
}

// String names the component that replaces the Machine, and the time.
func (r Replacement) String() string {
	switch {
	case r.HealthCheck == "":
		return fmt.Sprintf("Machine %s is being deleted, and its owner replaces it", r.Machine)
	case r.AfterNode:
		return fmt.Sprintf("MachineHealthCheck %s replaces Machine %s as soon as its Node has been unhealthy for %s", r.HealthCheck, r.Machine, r.Timeout)
	case r.Due.IsZero():
		return fmt.Sprintf("Machine %s failed MachineHealthCheck %s, and its owner replaces it", r.Machine, r.HealthCheck)
	default:
		return fmt.Sprintf("MachineHealthCheck %s replaces Machine %s at %s", r.HealthCheck, r.Machine, r.Due.UTC().Format(time.RFC3339))
	}
}

const containerDeletedReason = "ContainerDeleted"

// ContainerDeleted reports whether the container of a machine was deleted outside of Slipway.
func ContainerDeleted(machine clustertree.Object) bool {
	return slices.ContainsFunc(machine.Conditions, func(c metav1.Condition) bool {
		return c.Status == metav1.ConditionFalse && c.Reason == containerDeletedReason
	})
}

// endsWithMachine reports whether a new Machine solves the problem. Others, such as a missing image, would return.
func endsWithMachine(condition metav1.Condition) bool {
	return condition.Reason == "BootstrapFailed" || condition.Reason == containerDeletedReason || bootstrapFailed(condition)
}

// replacementFor returns how the Machine of an object with this condition is replaced; nil if a user has to do it.
func replacementFor(tree clustertree.Tree, object clustertree.Object, condition metav1.Condition) *Replacement {
	if !endsWithMachine(condition) {
		return nil
	}
	machine := machineOf(tree, object)
	if machine == nil || metav1.GetControllerOf(machine) == nil {
		return nil
	}
	if machines.Deleting(machine) {
		return &Replacement{Machine: machine.Name}
	}
	healthCheck := responsibleHealthCheck(tree, machine)
	if _, refusal := RefusedRepair(tree, object); healthCheck == nil || refusal != nil || !ownerReplaces(tree, machine) {
		return nil
	}
	r := &Replacement{Machine: machine.Name, HealthCheck: healthCheck.Name}
	if conditions.HasStatus(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse) {
		return r
	}
	if timeouts := runningTimeouts(tree.Cluster, healthCheck, machine); len(timeouts) > 0 {
		r.Due = slices.MinFunc(timeouts, time.Time.Compare)
		return r
	}
	// The Node of a deleted container becomes Unknown after some time.
	watched := healthCheck.Spec.Checks.UnhealthyNodeConditions
	at := slices.IndexFunc(watched, func(c clusterv1.UnhealthyNodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	})
	if at < 0 || !machine.Status.NodeRef.IsDefined() || condition.Reason != containerDeletedReason {
		return nil
	}
	r.AfterNode, r.Timeout = true, time.Duration(ptr.Deref(watched[at].TimeoutSeconds, 0))*time.Second
	r.Due = condition.LastTransitionTime.Add(r.Timeout)
	return r
}

// machineOf returns the Machine that an object is or belongs to; nil if there is none.
func machineOf(tree clustertree.Tree, object clustertree.Object) *clusterv1.Machine {
	name := object.GetName()
	if object.Kind != clustertree.MachineKind.Kind {
		owner := metav1.GetControllerOf(object)
		if owner == nil || owner.Kind != clustertree.MachineKind.Kind {
			return nil
		}
		name = owner.Name
	}
	return machineNamed(tree, name)
}

func machineNamed(tree clustertree.Tree, name string) *clusterv1.Machine {
	if i := slices.IndexFunc(tree.Machines, func(m clusterv1.Machine) bool { return m.Name == name }); i >= 0 {
		return &tree.Machines[i]
	}
	return nil
}

// responsibleHealthCheck returns the MachineHealthCheck that requests the replacement of a Machine; nil if there is none, or
// if it does not act.
func responsibleHealthCheck(tree clustertree.Tree, machine *clusterv1.Machine) *clusterv1.MachineHealthCheck {
	if tree.Cluster == nil || machines.SkipsHealthChecks(machine) {
		return nil
	}
	var list []*clusterv1.MachineHealthCheck
	for _, object := range tree.HealthChecks {
		healthCheck := &clusterv1.MachineHealthCheck{}
		if runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, healthCheck) == nil {
			list = append(list, healthCheck)
		}
	}
	responsible := machines.ParseHealthChecks(list...).ResponsibleFor(machine)
	if responsible == nil || responsible.Spec.Remediation.TemplateRef.Name != "" { // another controller remediates it
		return nil
	}
	isPaused := conditions.HasStatus(responsible.Status.Conditions, clusterv1.PausedCondition, metav1.ConditionTrue)
	forbidden := conditions.HasStatus(responsible.Status.Conditions, clusterv1.RemediationAllowedCondition, metav1.ConditionFalse)
	if isPaused || forbidden {
		return nil
	}
	return responsible
}

// ownerReplaces reports whether the owner replaces an unhealthy Machine. A control plane never replaces its only Machine,
// which has all data of the cluster.
func ownerReplaces(tree clustertree.Tree, machine *clusterv1.Machine) bool {
	answer := conditions.Find(machine.Status.Conditions, clusterv1.OwnerRemediatedCondition)
	if answer != nil && answer.Status == metav1.ConditionFalse && answer.Reason == clusterv1.CannotBeRemediatedReason {
		return false
	}
	if !machines.IsControlPlane(machine) || !ptr.Deref(tree.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return true
	}
	count := int32(len(tree.ControlPlaneMachines()))
	if tree.ControlPlane != nil {
		count = ptr.Deref(tree.ControlPlane.Replicas().Current, count)
	}
	return count > 1
}

// runningTimeouts returns when the timeouts of a MachineHealthCheck expire that are running for a Machine.
func runningTimeouts(cluster *clusterv1.Cluster, healthCheck *clusterv1.MachineHealthCheck, machine *clusterv1.Machine) []time.Time {
	var list []time.Time
	add := func(conditionType, status string, timeout *int32) {
		condition := conditions.Find(machine.Status.Conditions, conditionType)
		observed := condition != nil && condition.Reason != clusterv1.ConnectionDownReason && condition.Reason != clusterv1.InspectionFailedReason
		if observed && string(condition.Status) == status {
			list = append(list, condition.LastTransitionTime.Add(time.Duration(ptr.Deref(timeout, 0))*time.Second))
		}
	}
	checks := healthCheck.Spec.Checks
	for _, watched := range checks.UnhealthyMachineConditions {
		add(watched.Type, string(watched.Status), watched.TimeoutSeconds)
	}
	if machine.Status.NodeRef.IsDefined() {
		for _, watched := range checks.UnhealthyNodeConditions {
			if watched.Type == corev1.NodeReady {
				add(clusterv1.NodeReadyCondition, string(watched.Status), watched.TimeoutSeconds)
			}
		}
		return list
	}
	since, allowed := machines.NodeStartupSince(cluster, machine)
	if timeout := machines.NodeStartupTimeout(healthCheck); allowed && timeout > 0 {
		list = append(list, since.Add(timeout))
	}
	return list
}
