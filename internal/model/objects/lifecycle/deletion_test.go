// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var (
	setKind     = clusterv1.GroupVersion.WithKind("MachineSet")
	machineKind = clusterv1.GroupVersion.WithKind("Machine")
)

func TestDeletingCondition(t *testing.T) {
	now := metav1.Now()
	active, deleted := &clusterv1.Machine{}, &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: &now}}
	failure := &plan.Failure{Action: "delete Machine default/a", Message: "forbidden"}
	for _, test := range []struct {
		name    string
		object  metav1.Object
		message string
		failure *plan.Failure
		want    metav1.Condition
	}{
		{"active", active, "ignored", failure, metav1.Condition{Type: "Deleting", Status: "False", Reason: "NotDeleting"}},
		{"deleting", deleted, "draining", nil, metav1.Condition{Type: "Deleting", Status: "True", Reason: "Draining", Message: "draining"}},
		{"failed", deleted, "draining", failure, metav1.Condition{Type: "Deleting", Status: "True", Reason: "Draining", Message: "draining; delete Machine default/a failed: forbidden"}},
		{"failed without a step", deleted, "", failure, metav1.Condition{Type: "Deleting", Status: "True", Reason: "Draining", Message: "delete Machine default/a failed: forbidden"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, DeletingCondition(test.object, "Draining", test.message, test.failure)); diff != "" {
				t.Errorf("condition (-want +got):\n%s", diff)
			}
		})
	}
}

func TestDeleteDependents(t *testing.T) {
	now := metav1.Now()
	owner := func(finalizers ...string) *clusterv1.MachineSet {
		return &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{Name: "set", UID: "set", DeletionTimestamp: &now, Finalizers: finalizers}}
	}
	active := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "active", UID: "1"}}
	deleting := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "deleting", UID: "2", DeletionTimestamp: &now}}
	for _, test := range []struct {
		name       string
		owner      *clusterv1.MachineSet
		dependents []*clusterv1.Machine
		outcome    string
		actions    string
	}{
		{"deletes active dependents", owner("ours"), []*clusterv1.Machine{active, deleting}, "Acting Deleting", "delete Machine active"},
		{"waits for deleting dependents", owner("ours"), []*clusterv1.Machine{deleting}, "Waiting Deleting: 1 Machine left", ""},
		{"removes the finalizer at the end", owner("ours", "other"), nil, "Acting DeletionCompleted", `patch MachineSet set: replace /metadata/finalizers ["other"]`},
		{"waits for finalizers of others", owner("other"), nil, "Waiting Deleting: waiting for others to remove their finalizers from the MachineSet: other", ""},
		{"leaves orphaned dependents", owner("ours", metav1.FinalizerOrphanDependents), []*clusterv1.Machine{active},
			"Waiting Deleting: it is deleted without its Machines: waiting for the garbage collector to remove the owner references from them", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			decided := DeleteDependents(setKind, test.owner, "ours", machineKind, test.dependents, "1 Machine left")
			var actions []string
			for _, action := range decided.Actions {
				actions = append(actions, action.String())
			}
			if decided.Outcome.String() != test.outcome || strings.Join(actions, "; ") != test.actions {
				t.Errorf("outcome %q, actions %q; want %q, %q", decided.Outcome, actions, test.outcome, test.actions)
			}
		})
	}
}
