// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// markMachines marks the Machines that may have earlier authorities than the ones of this step. Creation times could not
// identify them: clocks differ, and a move to another management cluster resets the times.
func markMachines(s Snapshot, progress authorities.Progress) plan.Decision {
	if waiting := waitForPoolMachines(s); waiting != nil && !progress.Current().ControlPlane {
		return *waiting
	}
	var actions []plan.Action
	for i := range s.Machines {
		if machine := &s.Machines[i]; machines.IsControlPlane(machine) == progress.Current().ControlPlane && !machines.HasOutdatedAuthorities(machine) {
			actions = append(actions, mark(machineKind, machine))
		}
	}
	progress.Marked = true
	return plan.Act("MarkingMachines", "", append(actions, record(s, progress, "later Machines get the CAs of this step"))...)
}

func mark(kind schema.GroupVersionKind, object metav1.Object) plan.Action {
	intent := plan.IntentFor(kind, object)
	intent.SetAnnotations(map[string]string{clusterv1.OutdatedAuthoritiesAnnotation: ""})
	return plan.Apply{Object: intent, Reason: machines.OutdatedAuthoritiesMessage}
}

// markedMachines includes Machines that are being deleted, because their hosts still run.
func markedMachines(s Snapshot) []*clusterv1.Machine {
	var marked []*clusterv1.Machine
	for i := range s.Machines {
		if machines.HasOutdatedAuthorities(&s.Machines[i]) {
			marked = append(marked, &s.Machines[i])
		}
	}
	return marked
}

// controlPlaneVersions returns the version of each control-plane Machine.
func controlPlaneVersions(s Snapshot) []string {
	var versions []string
	for i := range s.Machines {
		if machines.IsControlPlane(&s.Machines[i]) {
			versions = append(versions, s.Machines[i].Spec.Version)
		}
	}
	return versions
}

// replaceMachines starts the replacement of workers; the control plane reacts to the marks on its Machines. The rotation
// is blocked when only Machines remain that no controller replaces, or when local volumes hold one.
func replaceMachines(s Snapshot) plan.Decision {
	actions, poolTasks := deletePoolMachines(s)
	var automatic []string
	manual, planned := map[string][]string{}, map[types.UID]bool{}
	for _, machine := range markedMachines(s) {
		set, deployment := authorities.Owners(machine, s.Sets, s.Deployments)
		if deployment != nil && !machines.Deleting(machine) && !machines.HasOutdatedAuthorities(set) && !planned[set.UID] {
			actions = append(actions, mark(setKind, set))
			planned[set.UID] = true
		}
		if task := cmp.Or(poolTasks[machine.UID], authorities.ManualTask(machine, s.Sets, s.Deployments)); task != "" {
			manual[task] = append(manual[task], machine.Name)
		} else {
			automatic = append(automatic, machine.Name)
		}
	}
	var parts []string
	if len(automatic) > 0 {
		parts = append(parts, "waiting for the replacement of "+listMachines(automatic))
	}
	for _, task := range slices.Sorted(maps.Keys(manual)) {
		parts = append(parts, fmt.Sprintf("no controller replaces %s: %s", listMachines(manual[task]), task))
	}
	switch message := plan.JoinFirst(parts, 4, "; "); {
	case len(actions) > 0:
		return plan.Act("ReplacingMachines", message, actions...)
	case slices.ContainsFunc(markedMachines(s), volumes.Pinned):
		pinned := volumes.OnlyPinned(markedMachines(s))
		return block(s, volumes.Message(volumes.MoveData, pinned...)).For(clusterv1.MachineKind, volumes.FirstHeld(pinned...)).With(volumes.AwaitsConsent)
	case len(automatic) == 0:
		return block(s, message)
	case s.Gate.Closed && !slices.ContainsFunc(markedMachines(s), machines.Deleting):
		return *s.Gate.Hold()
	default:
		return plan.Wait("WaitingForMachines", message)
	}
}

func listMachines(names []string) string {
	return fmt.Sprintf("%s (%s)", plan.Pluralize(len(names), "Machine", "Machines"), plan.JoinFirst(names, 3, ", "))
}
