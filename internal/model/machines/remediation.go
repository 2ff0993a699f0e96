// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// RemediationRequested reports whether a health check failed and the owner of the Machine has to replace it, or already
// does. A failed health check alone requests nothing: too many Machines may be unhealthy at once.
func RemediationRequested(machine *clusterv1.Machine) bool {
	return conditions.HasStatus(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse) &&
		conditions.HasStatus(machine.Status.Conditions, clusterv1.OwnerRemediatedCondition, metav1.ConditionFalse) && !hostcare.RecordOf(machine).SuspendsRepair()
}

// AwaitsRemediation reports whether remediation is requested and the Machine is not being deleted yet.
func AwaitsRemediation(machine *clusterv1.Machine) bool {
	return !Deleting(machine) && RemediationRequested(machine)
}

// BeingRemediated reports whether the Machine is being deleted after its remediation was requested.
func BeingRemediated(machine *clusterv1.Machine) bool {
	return Deleting(machine) && RemediationRequested(machine)
}

// RemediationOrder sorts Machines by which one is replaced first. That is the newest, because it runs the least.
func RemediationOrder(list []*clusterv1.Machine) []*clusterv1.Machine {
	return slices.SortedFunc(slices.Values(list), func(a, b *clusterv1.Machine) int {
		return cmp.Or(lifecycle.CompareCreated(b, a), cmp.Compare(a.Name, b.Name))
	})
}

// RemediatingCondition lists the Machines whose remediation is requested or in progress, with the message of their own
// condition.
func RemediatingCondition(list []*clusterv1.Machine) metav1.Condition {
	var lines []string
	requested := slices.DeleteFunc(slices.Clone(list), func(m *clusterv1.Machine) bool { return !RemediationRequested(m) })
	for _, member := range ConditionMembers(requested, clusterv1.OwnerRemediatedCondition) {
		lines = append(lines, fmt.Sprintf("* Machine %s: %s", member.Name, cmp.Or(member.Condition.Message, member.Condition.Reason)))
	}
	if len(lines) == 0 {
		return conditions.False(clusterv1.RemediatingCondition, clusterv1.NotRemediatingReason, "")
	}
	const maxLines = 5
	if more := len(lines) - maxLines; more > 0 {
		lines = append(lines[:maxLines], fmt.Sprintf("* and %d more Machines", more))
	}
	return conditions.True(clusterv1.RemediatingCondition, clusterv1.RemediatingReason, strings.Join(lines, "\n"))
}
