// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

func TestRemediation(t *testing.T) {
	requested := withConditions(conditions.False(clusterv1.HealthCheckSucceededCondition, "R", ""), conditions.False(clusterv1.OwnerRemediatedCondition, "R", "the node is gone"))
	oldest, newest, deleted := machine("oldest", 9, requested), machine("newest", 1, requested), machine("deleted", 3, requested, deleting)
	if diff := cmp.Diff([]string{"newest", "oldest"}, namesOf(RemediationOrder([]*clusterv1.Machine{oldest, newest}))); diff != "" {
		t.Errorf("order (-want +got):\n%s", diff)
	}
	for _, m := range []*clusterv1.Machine{oldest, newest} {
		if !AwaitsRemediation(m) || BeingRemediated(m) {
			t.Errorf("Machine %s does not await remediation", m.Name)
		}
	}
	if AwaitsRemediation(deleted) || !BeingRemediated(deleted) {
		t.Error("the deleted Machine is not being remediated")
	}
	if AwaitsRemediation(machine("healthy", 1)) {
		t.Error("a healthy Machine awaits remediation")
	}
	checked := machine("checked", 1, withConditions(conditions.False(clusterv1.HealthCheckSucceededCondition, "R", "")))
	if AwaitsRemediation(checked) {
		t.Error("a failed health check alone requests remediation")
	}
	if c := RemediatingCondition([]*clusterv1.Machine{oldest, checked}); c.Status != metav1.ConditionTrue || c.Message != "* Machine oldest: the node is gone" {
		t.Errorf("condition %+v", c)
	}
	if c := RemediatingCondition([]*clusterv1.Machine{checked}); c.Status != metav1.ConditionFalse {
		t.Errorf("condition %+v", c)
	}
	var many []*clusterv1.Machine
	for i := range 9 {
		many = append(many, machine(string(rune('a'+i)), 1, requested))
	}
	if c := RemediatingCondition(many); !strings.HasSuffix(c.Message, "\n* and 4 more Machines") {
		t.Errorf("condition %+v", c)
	}
}
