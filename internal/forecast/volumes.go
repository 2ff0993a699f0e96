// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// volumeLosses names the local volumes of Machines that have been deleted. Held Machines are among the pending objects.
func (s *Simulator) volumeLosses(before []*clusterv1.Machine) (warnings []string) {
	for _, machine := range before {
		now := s.Store.Find(clusterv1.GroupVersion.WithKind(clusterv1.MachineKind).GroupKind(), client.ObjectKeyFromObject(machine))
		if now == nil || now.GetDeletionTimestamp() != nil {
			warnings = append(warnings, volumes.LossWarning(machine))
		}
	}
	return volumes.FirstWarnings(warnings)
}

// addVolumes names the local volumes of the Machines that a changed class would replace.
func (s *Simulator) addVolumes(forecast *ClassForecast) {
	var held, lost []string
	for _, effect := range forecast.Effects {
		var replaced []*clusterv1.Machine
		namespace, _, _ := strings.Cut(effect.Cluster, "/")
		for _, name := range effect.Machines {
			if machine := (&clusterv1.Machine{}); s.Store.Get(context.Background(), client.ObjectKey{Namespace: namespace, Name: name}, machine) == nil {
				replaced, lost, held = append(replaced, machine), append(lost, volumes.LossWarning(machine)), append(held, volumes.MoveWarning(machine))
			}
		}
		if message := volumes.Message(volumes.UndoChange, volumes.OnlyPinned(replaced)...); message != "" {
			held, forecast.Held = append(held, "Cluster "+effect.Cluster+" would wait: "+message), append(forecast.Held, effect.Cluster)
		}
	}
	forecast.Warnings = append(forecast.Warnings, volumes.FirstWarnings(held)...)
	forecast.rest.Losses = append(volumes.FirstWarnings(lost), forecast.rest.Losses...)
}

func (s *Simulator) volumePolicies() (policies []storagev1.VolumePolicy) {
	for _, object := range s.Store.All(volumetasks.PolicyKind.GroupKind()) {
		if policy := (storagev1.VolumePolicy{}); fromUnstructured(object, &policy) {
			policies = append(policies, policy)
		}
	}
	return policies
}

// addVolumePolicies names the applied policies that an older one overrules.
func (s *Simulator) addVolumePolicies(forecast *Forecast, runs []DryRunResult) {
	for _, run := range runs {
		applied := storagev1.VolumePolicy{}
		if run.After.GroupVersionKind() != volumetasks.PolicyKind || !fromUnstructured(run.After, &applied) {
			continue
		}
		if problem := volumetasks.ZoneProblem(applied.Spec.Backups); problem != "" {
			forecast.Warnings = append(forecast.Warnings, problem+".")
		}
		for _, cluster := range s.clusterObjects() {
			own, key := cmp.Or(volumetasks.PolicyOf(s.volumePolicies(), cluster), &storagev1.VolumePolicy{}), client.ObjectKeyFromObject(cluster)
			if own.Name != applied.Name && volumetasks.PolicyOf([]storagev1.VolumePolicy{applied}, cluster) != nil {
				s.moveWarnings = append(s.moveWarnings, fmt.Sprintf("VolumePolicy %s has no effect on Cluster %s; change the older %s instead.", applied.Name, key,
					own.Name))
			}
		}
	}
	forecast.Warnings = append(forecast.Warnings, volumes.FirstWarnings(s.moveWarnings)...)
}

// applyVolumePolicy brings the notes of Machines up to date with a policy that the plan changes.
func (s *Simulator) applyVolumePolicy(cluster *clusterv1.Cluster) (err error) {
	policies := s.volumePolicies()
	policy := settings.VolumePolicy(volumetasks.PolicyOf(policies, cluster), cluster)
	if len(policies) == 0 && policy == nil && !s.pruned.hasKind(volumetasks.PolicyKind.Kind) {
		return nil
	}
	moves := cmp.Or(policy, &storagev1.VolumePolicy{}).Spec.MoveWithRollouts
	for _, machine := range s.machineObjects() {
		ofCluster := machine.Namespace == cluster.Namespace && machine.Spec.ClusterName == cluster.Name
		if !ofCluster || !volumetasks.HasAgent(machine) || !volumes.HasData(machine) {
			continue
		}
		if notes := volumes.NotesOf(machine); notes.Moves != moves {
			notes.Moves = moves
			err = cmp.Or(err, s.annotateMachine(machine, volumes.NotesAnnotation, records.Encode(notes)))
		}
	}
	return err
}

// assumeMoves releases a deleted Machine whose volumes would move, because the simulation has no disks.
func (s *Simulator) assumeMoves(machine *clusterv1.Machine) error {
	if !machines.Deleting(machine) || !volumes.Movable(machine) {
		return nil
	}
	warning := volumes.MoveWarning(machine)
	if !slices.ContainsFunc(s.machineObjects(), func(other *clusterv1.Machine) bool {
		return other.Namespace == machine.Namespace && other.Spec.ClusterName == machine.Spec.ClusterName && !machines.Deleting(other) &&
			other.Status.NodeRef.IsDefined() && (machines.IsControlPlane(machine) || !machines.IsControlPlane(other))
	}) {
		warning += ". No other worker runs then, so the deletion waits unless a control plane accepts the Pods; add a worker first"
	}
	s.moveWarnings = append(s.moveWarnings, warning)
	return s.annotateMachine(machine, volumes.RecordAnnotation, "")
}

func (s *Simulator) annotateMachine(machine *clusterv1.Machine, key, value string) error {
	_, err := s.Store.Modify(s.Store.Find(machineGroupKind, client.ObjectKeyFromObject(machine)), infrastructureManager, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, value, "metadata", "annotations", key) // its parents are maps
	})
	return err
}
