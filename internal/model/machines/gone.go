// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// Gone is a provider's proof that a machine no longer exists. The Machine repeats it. A reason of its own would change what users'
// expressions match.
const Gone facts.Name = "MachineGone"

// ProvenGone reports whether a MachineHealthCheck need not wait for its timeouts. That applies only to a default which would
// also replace the Machine for its silent Node.
func ProvenGone(healthCheck *clusterv1.MachineHealthCheck, machine *clusterv1.Machine) bool {
	if !IsDefault(healthCheck) || Deleting(machine) || !Gone.Holds(machine.Status.Conditions) {
		return false
	}
	silent := func(c clusterv1.UnhealthyNodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	}
	return slices.ContainsFunc(healthCheck.Spec.Checks.UnhealthyNodeConditions, silent)
}
