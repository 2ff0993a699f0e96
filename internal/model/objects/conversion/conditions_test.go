// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const changedAt = "2026-01-01T10:00:00Z"

// withConditions returns a stored object with conditions of the form "Type Status Reason".
func withConditions(t *testing.T, kind, phase string, conditions ...string) *unstructured.Unstructured {
	t.Helper()
	text := "status:\n  phase: " + phase + "\n  conditions:\n"
	for _, condition := range conditions {
		parts := strings.Fields(condition)
		text += fmt.Sprintf("  - {type: %s, status: %q, reason: %s, message: text, lastTransitionTime: %q}\n", parts[0], parts[1], parts[2], changedAt)
	}
	return parse(t, kind, Stored, text)
}

func listConditions(from *unstructured.Unstructured, path string) string {
	var all []string
	items, _ := get(from.Object, path).([]any)
	for _, one := range items {
		item := one.(object)
		all = append(all, strings.TrimSpace(strings.Join([]string{getString(item, "type"), getString(item, "status"), getString(item, "severity"), getString(item, "reason")}, " ")))
	}
	return strings.Join(all, ", ")
}

func TestOldConditions(t *testing.T) {
	for _, test := range []struct {
		name, kind, phase string
		stored            []string
		want              string
	}{
		{"not reconciled", "Cluster", "Pending", []string{"Paused False NotPaused"}, ""},
		{"starting", "Cluster", "Provisioning", []string{"ControlPlaneAvailable False NotAvailable", "InfrastructureReady True Ready"},
			"Ready False Info NotAvailable, ControlPlaneReady False Info NotAvailable, InfrastructureReady True"},
		{"without a Pod network", "Cluster", "Provisioned", []string{"Available False NotAvailable", "ControlPlaneAvailable True Available", "InfrastructureReady True Ready"},
			"Ready True, ControlPlaneReady True, InfrastructureReady True"},
		{"lost", "Cluster", "Provisioned", []string{"ControlPlaneAvailable False NotAvailable", "InfrastructureReady False InternalError"},
			"Ready False Error InternalError, ControlPlaneReady False Warning NotAvailable, InfrastructureReady False Error InternalError"},
		{"waiting for a hook", "Machine", "Deleting", []string{"InfrastructureReady True Ready", "Deleting True WaitingForPreTerminateHook"},
			"Ready False Info WaitingForPreTerminateHook, InfrastructureReady True, PreTerminateDeleteHookSucceeded False Info WaitingExternalHook"},
		{"scaling", "MachineSet", "None", []string{"ScalingUp True ScalingUp", "ScalingDown False NotScalingDown", "MachinesReady True Ready"},
			"Ready False Info ScalingUp, Resized False Info ScalingUp, MachinesReady True"},
	} {
		if diff := cmp.Diff(test.want, listConditions(convert(t, withConditions(t, test.kind, test.phase, test.stored...), Old), "status.conditions")); diff != "" {
			t.Errorf("%s: %s", test.name, diff)
		}
	}
}

func TestOnlyCopiesAndWrittenConditionsAreStored(t *testing.T) {
	old := convert(t, withConditions(t, "Machine", "Running", "InfrastructureReady True Ready"), Old)
	if deprecated := listConditions(convert(t, old, Stored), "status.deprecated.v1beta1.conditions"); deprecated != "InfrastructureReady True" {
		t.Errorf("an unchanged status stores %v", deprecated)
	}
	written := object{"type": "RackCooled", "status": "False", "severity": "Warning", "reason": "FanStopped", "lastTransitionTime": changedAt}
	put(old.Object, "status.conditions", append(get(old.Object, "status.conditions").([]any), written))
	stored := convert(t, old, Stored)
	got := []string{listConditions(stored, "status.deprecated.v1beta1.conditions"), listConditions(stored, "status.conditions"), listConditions(convert(t, stored, Old), "status.conditions")}
	want := []string{"InfrastructureReady True, RackCooled False Warning FanStopped", "InfrastructureReady True  Ready", "Ready True, InfrastructureReady True, RackCooled False Warning FanStopped"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestDeletedInfrastructureIsAFailure(t *testing.T) {
	stored := withConditions(t, "Machine", "Failed", "InfrastructureReady False ObjectDeleted")
	put(stored.Object, "status.deprecated.v1beta1.conditions", []any{object{"type": "InfrastructureReady", "status": "False", "lastTransitionTime": changedAt}})
	old := convert(t, stored, Old)
	if reason, message := get(old.Object, "status.failureReason"), get(old.Object, "status.failureMessage"); reason != "InvalidConfiguration" || message != "text" {
		t.Errorf("got %v: %v", reason, message)
	}
	if diff := cmp.Diff(stored, convert(t, old, Stored)); diff != "" {
		t.Errorf("the computed failure is stored: %s", diff)
	}
}
