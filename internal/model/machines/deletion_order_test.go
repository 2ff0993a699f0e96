// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

func TestDeletionOrder(t *testing.T) {
	list := []*clusterv1.Machine{
		machine("young", 1), machine("old", 9), machine("middle", 5),
		machine("unhealthy", 2, withConditions(conditions.False(clusterv1.NodeHealthyCondition, "R", ""))),
		machine("checked", 3, withConditions(conditions.False(clusterv1.HealthCheckSucceededCondition, "R", ""))),
		machine("without-node", 4, withoutNode), machine("annotated", 6, deleteAnnotated), machine("deleting", 7, deleting),
		machine("unknown", 8, withConditions(conditions.Unknown(clusterv1.NodeHealthyCondition, "R", ""))),
	}
	before := namesOf(list)
	for order, want := range map[clusterv1.MachineSetDeletionOrder][]string{
		clusterv1.OldestMachineSetDeletionOrder: {"deleting", "annotated", "without-node", "checked", "unhealthy", "old", "unknown", "middle", "young"},
		clusterv1.NewestMachineSetDeletionOrder: {"deleting", "annotated", "unhealthy", "checked", "without-node", "young", "middle", "unknown", "old"},
	} {
		if diff := cmp.Diff(want, namesOf(DeletionOrder(list, order, false))); diff != "" {
			t.Errorf("order %s (-want +got):\n%s", order, diff)
		}
	}
	if !slices.Equal(before, namesOf(list)) {
		t.Error("the input was changed")
	}
}

// TestRandomDeletionOrder checks that the order is stable, whatever the order of the input, and not by age or name.
func TestRandomDeletionOrder(t *testing.T) {
	var list []*clusterv1.Machine
	for i := range 9 {
		list = append(list, machine(string(rune('a'+i)), i))
	}
	first := namesOf(DeletionOrder(list, clusterv1.RandomMachineSetDeletionOrder, false))
	slices.Reverse(list)
	if diff := cmp.Diff(first, namesOf(DeletionOrder(list, clusterv1.RandomMachineSetDeletionOrder, false))); diff != "" {
		t.Errorf("the second call differs (-first +second):\n%s", diff)
	}
	if diff := cmp.Diff(first, namesOf(DeletionOrder(list, "", false))); diff != "" {
		t.Errorf("the default differs (-random +default):\n%s", diff)
	}
	if slices.IsSorted(first) {
		t.Errorf("sorted by name: %v", first)
	}
	list[0].Annotations = map[string]string{clusterv1.DeleteMachineAnnotation: "yes"}
	if got := namesOf(DeletionOrder(list, "", false)); got[0] != list[0].Name {
		t.Errorf("the annotated Machine is not first: %v", got)
	}
}

func TestDeletionPriority(t *testing.T) {
	available := withConditions(conditions.True(clusterv1.AvailableCondition, "R", ""))
	unreachable := withConditions(conditions.False(clusterv1.AvailableCondition, "R", ""), conditions.Unknown(clusterv1.NodeHealthyCondition, clusterv1.ConnectionDownReason, ""))
	unknown := withConditions(conditions.False(clusterv1.AvailableCondition, "R", ""), conditions.Unknown(clusterv1.NodeHealthyCondition, clusterv1.NodeHealthyUnknownReason, ""))
	unhealthy := withConditions(conditions.False(clusterv1.HealthCheckSucceededCondition, "R", ""), conditions.Unknown(clusterv1.NodeHealthyCondition, clusterv1.ConnectionDownReason, ""))
	notReady := withConditions(conditions.False(clusterv1.ReadyCondition, "R", ""), conditions.Unknown(clusterv1.NodeHealthyCondition, clusterv1.ConnectionDownReason, ""))
	list := []*clusterv1.Machine{
		machine("available", 1, available), machine("unreachable", 9, unreachable), machine("unreachable-without-node", 1, unreachable, withoutNode), machine("not-ready", 1, notReady), machine("unknown", 2, unknown),
		machine("without-node", 3, available, withoutNode), machine("unhealthy", 2, unhealthy), machine("deleting", 4, available, deleting),
		machine("annotated", 5, available, deleteAnnotated), machine("annotated-unknown", 1, unknown, deleteAnnotated), machine("available-old", 6, available),
	}
	order := DeletionOrder(list, clusterv1.OldestMachineSetDeletionOrder, false)
	want := []string{"deleting", "annotated-unknown", "annotated", "without-node", "unhealthy", "unknown", "not-ready", "unreachable-without-node", "unreachable", "available-old", "available"}
	if diff := cmp.Diff(want, namesOf(order)); diff != "" {
		t.Errorf("order (-want +got):\n%s", diff)
	}
	draining := []string{"deleting", "without-node", "unhealthy", "annotated-unknown", "unknown", "not-ready", "unreachable-without-node", "unreachable", "annotated", "available-old", "available"}
	if diff := cmp.Diff(draining, namesOf(DeletionOrder(list, clusterv1.OldestMachineSetDeletionOrder, true))); diff != "" {
		t.Errorf("order of a draining MachineSet (-want +got):\n%s", diff)
	}
	var availableNames, unreachableNames []string
	for _, m := range order {
		if Available(m) {
			availableNames = append(availableNames, m.Name)
		}
		if Unreachable(m) {
			unreachableNames = append(unreachableNames, m.Name)
		}
	}
	if diff := cmp.Diff([]string{"annotated", "available-old", "available"}, availableNames); diff != "" {
		t.Errorf("available (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"unhealthy", "unreachable-without-node", "unreachable"}, unreachableNames); diff != "" {
		t.Errorf("unreachable (-want +got):\n%s", diff)
	}
}
