// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (a Advisor) forWindow(cause diagnosis.Problem) []Suggestion {
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	if !cause.IsHeld() && !a.awaitsUpgrade(cause.Object) || a.Tree.Cluster == nil {
		return nil
	}
	return []Suggestion{
		run("kubectl get maintenancepolicies%s", namespace),
		advice("to start the work now, override the windows:"), {Text: windows.OverrideCommand(a.Tree.Cluster), Command: true},
	}
}

// awaitsUpgrade includes a failed Machine whose owner waits.
func (a Advisor) awaitsUpgrade(object clustertree.Object) bool {
	if machine, isMachine := object.Object.(*clusterv1.Machine); isMachine && machines.AwaitsRemediation(machine) {
		object = ptr.Deref(a.Tree.ControllerOf(object), object)
	}
	return machines.AwaitsUpgrade.Holds(object.Facts)
}

// windowNotes name the window and the pending patch version of a Cluster.
func (a Advisor) windowNotes(start clustertree.Object, e Explanation) (notes []string) {
	if (a.awaitsUpgrade(start) || start.Kind == clusterv1.ClusterKind && slices.ContainsFunc(a.Tree.Objects(), a.awaitsUpgrade)) && a.Tree.Cluster != nil {
		notes = append(notes, "Repairs and new workers wait for the rest of an upgrade. To continue it now: "+windows.OverrideCommand(a.Tree.Cluster))
	}
	if start.Kind != clusterv1.ClusterKind {
		return notes
	}
	if last := len(e.Chain) - 1; a.Tree.Window.Message != "" && (last < 0 || !windows.IsHold(e.Chain[last].Condition.Reason)) {
		notes = append(notes, "Maintenance: "+a.Tree.Window.Message+".")
	}
	for _, policy := range a.Tree.Policies {
		for _, patch := range policy.Status.Patches {
			if patch.Cluster == start.GetName() && e.Ready {
				notes = append(notes, fmt.Sprintf("Patch version %s is pending: %s", patch.Version, patch.Message))
			}
		}
	}
	return notes
}

// AwaitsWindow reports whether the root cause is a maintenance window that will open.
func (e Explanation) AwaitsWindow() bool {
	return len(e.Chain) > 0 && e.Chain[len(e.Chain)-1].Condition.Reason == maintenancev1.WaitingForWindowReason
}
