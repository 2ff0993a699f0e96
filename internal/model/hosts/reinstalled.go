// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// ReinstalledCondition on a Host exists only while it has the claim of a machine, and the host answers without any trace of that machine.
const ReinstalledCondition = "Reinstalled"

// HasNoNode reports whether a host has neither a claim, nor files or ports of Kubernetes. A lost claim file alone would prove nothing.
func (f Facts) HasNoNode() bool {
	return f.ClaimID == "" && !f.Joined && len(f.Leftovers)+len(f.Ports) == 0
}

// Reinstalled reports whether the machine of a Host's present claim is proven to be gone.
func Reinstalled(host *hostsv1.Host) bool {
	found := conditions.Find(host.Status.Conditions, ReinstalledCondition)
	return found != nil && found.Status == metav1.ConditionTrue && found.ObservedGeneration == host.Generation
}

// Unreachable reports whether the last inspection of a Host has failed.
func Unreachable(host *hostsv1.Host) bool {
	return conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse)
}
