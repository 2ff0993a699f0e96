// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// available returns a MachineSet whose Machines all are available.
func available(count int) MachineSetState {
	return MachineSetState{Replicas: count, Machines: count, StatusReplicas: count, Available: count}
}

// partly returns a MachineSet in which only some Machines are available.
func partly(count, availableCount int) MachineSetState {
	set := available(count)
	set.Available = availableCount
	return set
}

// unreachable returns a MachineSet whose Machines have an unknown availability.
func unreachable(count int) MachineSetState {
	set := partly(count, 0)
	set.MaybeAvailable = count
	return set
}

// annotated returns a MachineSet with available Machines, one of which has the delete-machine annotation.
func annotated(count int) MachineSetState {
	set := available(count)
	set.DeleteAnnotated, set.DeleteAnnotatedAvailable = 1, 1
	return set
}

var (
	notCached   = MachineSetState{Replicas: 3}
	stale       = MachineSetState{Replicas: 3, Machines: 3, StatusReplicas: 3, Available: 3, StaleStatus: true}
	deleted     = MachineSetState{Replicas: 2, Machines: 2, StatusReplicas: 2, Available: 2, Deleting: true}
	deletesOne  = MachineSetState{Replicas: 3, Machines: 3, StatusReplicas: 3, Available: 2, DeletingMachines: 1}
	createsNone = MachineSetState{Replicas: 3, Machines: 1, StatusReplicas: 3, Available: 1, CreationDisabled: true}
	someUnknown = MachineSetState{Replicas: 3, Machines: 3, StatusReplicas: 3, Available: 1, MaybeAvailable: 2}

	annotatedPartly = MachineSetState{Replicas: 3, Machines: 3, StatusReplicas: 3, Available: 2, DeleteAnnotated: 1, DeleteAnnotatedAvailable: 1}
)

type rolloutTest struct {
	name  string
	state RolloutState
	sets  []MachineSetState
	want  []int
}

func (test rolloutTest) run(t *testing.T) {
	t.Run(test.name, func(t *testing.T) {
		test.state.MachineSets = slices.Clone(test.sets)
		step := NextRolloutStep(test.state)
		if diff := cmp.Diff(test.want, step.Replicas); diff != "" {
			t.Errorf("spec.replicas (-want +got):\n%s", diff)
		}
		wait := slices.ContainsFunc(test.sets, func(s MachineSetState) bool { return s.StaleStatus }) && len(test.sets) > 1
		if (step.WaitFor >= 0) != wait {
			t.Errorf("waits for MachineSet %d, want it to wait: %t", step.WaitFor, wait)
		}
		if diff := cmp.Diff(test.sets, test.state.MachineSets); diff != "" {
			t.Errorf("the input was changed:\n%s", diff)
		}
	})
}

func TestRollingUpdate(t *testing.T) {
	for _, test := range []rolloutTest{
		{"the only MachineSet is scaled at once", RolloutState{Replicas: 100, MaxSurge: 1, New: 0}, []MachineSetState{available(1)}, []int{100}},
		{"the only MachineSet is scaled at once, even with a stale status", RolloutState{Replicas: 1, MaxSurge: 1, New: 0}, []MachineSetState{stale}, []int{1}},
		{"the new MachineSet starts with maxSurge Machines", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{available(3), {}}, []int{3, 1}},
		{"without surge the old MachineSet is scaled down first", RolloutState{Replicas: 3, MaxUnavailable: 1, New: 1}, []MachineSetState{available(3), {}}, []int{2, 0}},
		{"maxSurge and maxUnavailable", RolloutState{Replicas: 4, MaxSurge: 1, MaxUnavailable: 1, New: 1}, []MachineSetState{available(4), {}}, []int{3, 1}},
		{"maxSurge 100%", RolloutState{Replicas: 3, MaxSurge: 3, New: 1}, []MachineSetState{available(3), {}}, []int{3, 3}},
		{"a new Machine is available, an old one is deleted", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{available(3), available(1)}, []int{2, 1}},
		{"a new Machine is not available yet", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{available(3), partly(1, 0)}, []int{3, 1}},
		{"an old Machine is still being deleted", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{{Replicas: 2, Machines: 3, DeletingMachines: 1, StatusReplicas: 3, Available: 2}, available(1)}, []int{2, 1}},
		{"the status counts one more Machine than the cache", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{{Replicas: 2, Machines: 2, StatusReplicas: 3, Available: 2}, available(1)}, []int{2, 1}},
		{"a stale status", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{stale, available(1)}, []int{3, 1}},
		{"the Machines of a deleted MachineSet count", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{deleted, available(1)}, []int{2, 2}},
		{"a deleted old Machine is not replaced by an old one", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{createsNone, available(1)}, []int{1, 1}},
		{"old Machines that are not cached yet", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{notCached, {}}, []int{3, 1}},
		{"an old Machine that is being deleted is not replaced by an old one", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{deletesOne, available(1)}, []int{2, 1}},
		{"unavailable old Machines are deleted first, the ones of the oldest MachineSet", RolloutState{Replicas: 4, MaxSurge: 1, New: 2}, []MachineSetState{partly(2, 1), partly(2, 1), available(1)}, []int{1, 2, 1}},
		{"an unavailable Machine is deleted before an available one of an older MachineSet", RolloutState{Replicas: 4, MaxSurge: 1, New: 2}, []MachineSetState{available(2), partly(2, 1), available(1)}, []int{2, 1, 1}},
		{"blocked, for example by a quota: an unavailable old Machine is deleted", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{partly(3, 1), partly(1, 0)}, []int{2, 1}},
		{"blocked: no Machine is deleted while the availability of some is unknown", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{someUnknown, partly(1, 0)}, []int{3, 1}},
		{"blocked: no Machine is deleted if the availability of the new one is unknown", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{partly(3, 1), unreachable(1)}, []int{3, 1}},
		{"unreachable: no Machine is deleted, even with maxUnavailable", RolloutState{Replicas: 3, MaxSurge: 1, MaxUnavailable: 1, New: 1}, []MachineSetState{unreachable(3), unreachable(1)}, []int{3, 1}},
		{"unreachable: a Machine known to be unavailable is deleted", RolloutState{Replicas: 3, MaxUnavailable: 1, New: 2}, []MachineSetState{unreachable(1), partly(2, 0), {}}, []int{1, 1, 0}},
		{"unreachable: spec.replicas is reduced", RolloutState{Replicas: 4, MaxSurge: 1, New: 1}, []MachineSetState{unreachable(6), unreachable(1)}, []int{4, 1}},
		{"an annotated new Machine does not block the rollout", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{available(1), annotated(3)}, []int{1, 2}},
		{"an annotated old Machine does not block the rollout", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{annotated(1), available(3)}, []int{0, 3}},
		{"an unavailable old Machine is deleted although another one is annotated", RolloutState{Replicas: 4, MaxSurge: 1, New: 1}, []MachineSetState{annotatedPartly, available(2)}, []int{2, 2}},
		{"reduced: an annotated new Machine is deleted", RolloutState{Replicas: 4, MaxSurge: 1, New: 1}, []MachineSetState{available(3), annotated(2)}, []int{3, 1}},
		{"reduced: an annotated Machine of a newer old MachineSet is deleted", RolloutState{Replicas: 4, MaxSurge: 1, New: 2}, []MachineSetState{available(2), annotated(2), available(1)}, []int{2, 1, 1}},
		{"reduced below the surge: the annotated Machine is deleted", RolloutState{Replicas: 4, MaxUnavailable: 1, New: 1}, []MachineSetState{available(3), annotated(2)}, []int{2, 1}},
		{"not reduced: an annotated new Machine stays", RolloutState{Replicas: 4, MaxUnavailable: 1, New: 1}, []MachineSetState{available(2), annotated(2)}, []int{1, 2}},
		{"blocked: no Machine is deleted while enough new ones may become available", RolloutState{Replicas: 3, MaxSurge: 1, New: 1}, []MachineSetState{partly(2, 0), partly(2, 0)}, []int{2, 2}},
		{"the template is reverted", RolloutState{Replicas: 3, MaxSurge: 1, New: 0}, []MachineSetState{available(2), partly(2, 0)}, []int{2, 1}},
		{"reduced to 0", RolloutState{Replicas: 0, MaxSurge: 1, New: 1}, []MachineSetState{available(3), available(1)}, []int{0, 0}},
		{"reduced: both MachineSets in proportion", RolloutState{Replicas: 5, MaxSurge: 1, New: 1}, []MachineSetState{available(8), available(3)}, []int{3, 2}},
		{"reduced: enough available Machines are kept", RolloutState{Replicas: 5, MaxSurge: 1, New: 1}, []MachineSetState{available(8), partly(3, 0)}, []int{5, 1}},
		{"reduced: a new Machine that does not exist yet waits for the deletion of an old one", RolloutState{Replicas: 1, MaxSurge: 1, New: 1}, []MachineSetState{annotated(2), {Replicas: 1}}, []int{1, 0}},
		{"a deleted MachineSet counts with its remaining Machines only", RolloutState{Replicas: 3, MaxSurge: 2, New: 2}, []MachineSetState{{Replicas: 2, Machines: 1, DeletingMachines: 1, StatusReplicas: 1, Deleting: true}, available(1), {Replicas: 3, Machines: 2, StatusReplicas: 2, Available: 2}}, []int{2, 1, 3}},
		{"increased: the new MachineSet is scaled up", RolloutState{Replicas: 10, MaxSurge: 1, New: 1}, []MachineSetState{available(3), available(1)}, []int{3, 8}},
	} {
		test.run(t)
	}
}

func TestOnDelete(t *testing.T) {
	for _, test := range []rolloutTest{
		{"Machines that are not cached yet", RolloutState{Replicas: 3, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{notCached, {}}, []int{3, 0}},
		{"reduced: the annotated Machine is deleted", RolloutState{Replicas: 2, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{available(2), annotated(1)}, []int{2, 0}},
		{"no Machine is deleted", RolloutState{Replicas: 3, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{available(3), {}}, []int{3, 0}},
		{"a user deletes a Machine", RolloutState{Replicas: 3, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{deletesOne, {}}, []int{2, 0}},
		{"the deleted Machine is gone", RolloutState{Replicas: 3, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{{Replicas: 2, Machines: 2, StatusReplicas: 2, Available: 2}, {}}, []int{2, 1}},
		{"reduced", RolloutState{Replicas: 2, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{available(2), available(1)}, []int{1, 1}},
		{"increased", RolloutState{Replicas: 5, MaxSurge: 1, OnDelete: true, New: 1}, []MachineSetState{available(2), available(1)}, []int{2, 3}},
	} {
		test.run(t)
	}
}

func TestPausedRollout(t *testing.T) {
	for _, test := range []rolloutTest{
		{"reduced: the annotated Machine is deleted", RolloutState{Replicas: 4, New: -1}, []MachineSetState{available(2), available(2), annotated(1)}, []int{2, 2, 0}},
		{"no Machine is replaced", RolloutState{Replicas: 3, MaxSurge: 1, New: -1}, []MachineSetState{available(2), available(2)}, []int{2, 2}},
		{"reduced in proportion", RolloutState{Replicas: 4, MaxSurge: 1, New: -1}, []MachineSetState{available(6), available(4)}, []int{3, 2}},
		{"increased in proportion", RolloutState{Replicas: 10, MaxSurge: 1, New: -1}, []MachineSetState{available(2), available(3)}, []int{4, 6}},
		{"one MachineSet has Machines", RolloutState{Replicas: 4, MaxSurge: 1, New: -1}, []MachineSetState{available(0), available(2)}, []int{0, 4}},
		{"no MachineSet has Machines", RolloutState{Replicas: 2, MaxSurge: 1, New: -1}, []MachineSetState{available(0), available(0)}, []int{0, 2}},
		{"the only MachineSet is being deleted", RolloutState{Replicas: 2, MaxSurge: 1, New: -1}, []MachineSetState{deleted}, []int{2}},
	} {
		test.run(t)
	}
}
