// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// withRescue is for a Machine whose Node has failed, and that may still answer. The ways to copy its volumes precede all that lose data,
// and a repair that has failed already.
func (a Advisor) withRescue(machine *clusterv1.Machine, steps []Suggestion) []Suggestion {
	offers := []Suggestion{advice("Slipway is checking whether the volumes of Machine " + machine.Name + " can still be read; ask again in a minute")}
	if volumes.Readable(machine) {
		offers = a.rescues(machine)
	}
	fault := conditions.Find(machine.Status.Conditions, clusterv1.NodeReadyCondition)
	repairFailed := fault != nil && failedDuring(healing.RecordOf(machine), *fault)
	isWorse := func(step Suggestion) bool {
		return step.losesData() || repairFailed && step == repairMachine(machine.Namespace, machine.Name)
	}
	return insertBefore(steps, isWorse, offers)
}

// rescues puts the move first, because it also brings the application back.
func (a Advisor) rescues(machine *clusterv1.Machine) (steps []Suggestion) {
	commands := func(verb string) (list []Suggestion) {
		for _, volume := range volumes.Guarded(machine) {
			if volume.InUse() && len(list) < maxOffered {
				list = append(list, Suggestion{Text: volumetasks.Command(verb, machine.Namespace, machine.Spec.ClusterName, volume.Claim), Command: true})
			}
		}
		return list
	}
	hasTarget := slices.ContainsFunc(a.Tree.Machines, func(other clusterv1.Machine) bool {
		takesItsPods := machines.IsControlPlane(machine) || !machines.IsControlPlane(&other)
		return other.Name != machine.Name && takesItsPods && !machines.Deleting(&other) &&
			conditions.HasStatus(other.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue)
	})
	answers := "Machine " + machine.Name + " still answers, and has the newest data; "
	if hasTarget {
		steps = append([]Suggestion{advice(answers + "if its Node does not return, move the volumes, which needs no kubelet:")}, commands("move")...)
	} else {
		steps = []Suggestion{advice(answers + "if its Node does not return, slipway volume move takes the volumes to a Machine that accepts their Pods")}
	}
	if a.Tree.Cluster != nil && conditions.Find(a.Tree.Cluster.Status.Conditions, storagev1.VolumeBackupsCurrentCondition) != nil {
		steps = append(append(steps, advice("to save that data now:")), commands("backup")...)
	}
	return steps
}
