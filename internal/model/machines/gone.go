// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// GoneClause is a provider's proof that a machine no longer exists. It counts in the first line of a condition Ready that is False, which the
// Machine mirrors; later lines can quote the output of users' commands. A reason of its own would change what users' expressions match.
const GoneClause = ", so the machine cannot return"

// ProvenGone reports whether a MachineHealthCheck need not wait for its timeouts. That applies only to a default which would
// also replace the Machine for its silent Node.
func ProvenGone(healthCheck *clusterv1.MachineHealthCheck, machine *clusterv1.Machine) bool {
	if !IsDefault(healthCheck) || Deleting(machine) || !ReportsGone(conditions.Find(machine.Status.Conditions, clusterv1.InfrastructureReadyCondition)) {
		return false
	}
	silent := func(c clusterv1.UnhealthyNodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	}
	return slices.ContainsFunc(healthCheck.Spec.Checks.UnhealthyNodeConditions, silent)
}

// ReportsGone reports whether a condition, which may be nil, has the proof.
func ReportsGone(ready *metav1.Condition) bool {
	if ready == nil || ready.Status != metav1.ConditionFalse {
		return false
	}
	firstLine, _, _ := strings.Cut(ready.Message, "\n")
	return strings.Contains(firstLine, GoneClause)
}
