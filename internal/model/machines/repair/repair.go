// SPDX-License-Identifier: Apache-2.0

// Package repair keeps a failed Machine that no new one could replace. Hosts are finite, and one that is off may return with its node and data.
//
// An owner that would delete such a Machine asks first, and the provider answers after a look at the host. Both use conditions of the Machine,
// because the core controllers also run where the kinds for hosts are missing.
package repair

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const (
	// WaitingReason of the condition OwnerRemediated asks the provider for hosts whether a failed Machine may be deleted.
	WaitingReason = "WaitingForReplacement"
	// Condition of a Machine reports whether its successor would get a Host. It exists only while the owner asks, so no earlier answer counts.
	Condition = "Replaceable"
	// NoSpareReason is that of a Machine whose successor would find no Host.
	NoSpareReason = "NoSpareHost"
)

// OnHost reports whether a Machine is one of the provider for hosts.
func OnHost(machine *clusterv1.Machine) bool {
	ref := machine.Spec.InfrastructureRef
	return ref.Kind == hostsv1.HostMachineKind && ref.APIGroup == hostsv1.GroupVersion.Group
}

// hasNodeToLose is false for a Machine that never joined, or whose HostMachine is gone.
func hasNodeToLose(machine *clusterv1.Machine) bool {
	if !OnHost(machine) || !machine.Status.NodeRef.IsDefined() {
		return false
	}
	ready := conditions.Find(machine.Status.Conditions, clusterv1.InfrastructureReadyCondition)
	return ready == nil || ready.Reason != clusterv1.ObjectDeletedReason && ready.Reason != clusterv1.ObjectDoesNotExistReason
}

// Waits reports whether the owner has to keep a failed Machine, and why.
func Waits(machine *clusterv1.Machine) (message string, waits bool) {
	if !hasNodeToLose(machine) {
		return "", false
	}
	answer := conditions.Find(machine.Status.Conditions, Condition)
	if answer == nil || !Asked(machine) {
		return "its provider checks whether a new Machine would get a Host", true
	}
	return answer.Message, answer.Status != metav1.ConditionTrue
}

// Asked reports whether the owner waits for the answer, or follows it.
func Asked(machine *clusterv1.Machine) bool {
	owner := conditions.Find(machine.Status.Conditions, clusterv1.OwnerRemediatedCondition)
	return owner != nil && owner.Status == metav1.ConditionFalse && (owner.Reason == WaitingReason || owner.Reason == clusterv1.MachineDeletingReason) &&
		hasNodeToLose(machine)
}
