// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// metadataFields are the fields of an object that follow the template's metadata.
var metadataFields = []string{"/metadata/labels", "/metadata/annotations"}

// inPlaceUpdates bring Machines and their objects in line with the template where that needs no new host. They include
// Machines that are being deleted, to which the timeouts matter most. The objects of those Machines stay as they are.
func inPlaceUpdates(s *state) []plan.Action {
	reason := "spec.machineTemplate of KubeadmControlPlane " + s.ControlPlane.Name + " has changed"
	var actions []plan.Action
	add := func(patch plan.Patch, needed bool) {
		if needed {
			actions = append(actions, patch)
		}
	}
	for _, machine := range s.all {
		add(machineUpdate(s, machine, reason))
		if machine.deleting {
			continue
		}
		add(configUpdate(s, machine, reason))
		add(infrastructureUpdate(s, machine, reason))
	}
	return actions
}

func machineUpdate(s *state, machine *machineState, reason string) (plan.Patch, bool) {
	wanted := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
		Labels: machineLabels(s.Snapshot),
		Annotations: templateAnnotations(s.ControlPlane, machine,
			preTerminateHook, controlplanev1.RemediationForAnnotation, clusterv1.RestoredEtcdAnnotation, inplace.RecordAnnotation, hostcare.RecordAnnotation,
			healing.RecordAnnotation),
	}}
	if !machine.deleting {
		wanted.Annotations = withAnnotation(wanted.Annotations, preTerminateHook, "")
	}
	spec := machine.Spec
	spec.MinReadySeconds = nil
	setInPlaceFields(s.ControlPlane, &spec)
	if plan.MetadataInSync(machine.Machine, wanted, name) && equality.Semantic.DeepEqual(machine.Spec, spec) {
		return plan.Patch{}, false
	}
	setInPlaceFields(s.ControlPlane, &wanted.Spec)
	return plan.SyncFields(machineKind, machine.Machine, plan.Intent(machineKind, wanted), name, reason, slices.Concat(metadataFields, machines.InPlaceFields("/spec"))...)
}

func configUpdate(s *state, machine *machineState, reason string) (plan.Patch, bool) {
	if machine.Config == nil {
		return plan.Patch{}, false
	}
	wanted := &bootstrapv1.KubeadmConfig{ObjectMeta: metav1.ObjectMeta{
		Labels:      machineLabels(s.Snapshot),
		Annotations: templateAnnotations(s.ControlPlane, machine.Config, bootstrapv1.HoldJoinAnnotation, clusterv1.RestoredEtcdAnnotation),
	}}
	if plan.MetadataInSync(machine.Config, wanted, name) {
		return plan.Patch{}, false
	}
	return plan.SyncFields(configKind, machine.Config, plan.Intent(configKind, wanted), name, reason, metadataFields...)
}

// infrastructureUpdate also follows the metadata that the infrastructure template has for its machines.
func infrastructureUpdate(s *state, machine *machineState, reason string) (plan.Patch, bool) {
	infrastructure := machine.Infrastructure
	hasMetadata := infrastructure != nil && infrastructure.Metadata != nil
	if !hasMetadata || !s.Template.OK() || !isFromTemplate(s.ControlPlane, infrastructure) {
		return plan.Patch{}, false
	}
	wanted, err := newInfrastructure(s.Snapshot, machine.Machine)
	if err != nil {
		return plan.Patch{}, false // an invalid template blocks the creation of Machines, which reports it
	}
	contract.KeepTemplateRevision(wanted, infrastructure.Metadata)
	return plan.SyncFields(infrastructure.Metadata.GroupVersionKind(), infrastructure.Metadata, wanted, name, reason, metadataFields...)
}

// setInPlaceFields sets the fields of a Machine's spec that follow the template without a new host.
func setInPlaceFields(controlPlane *controlplanev1.KubeadmControlPlane, spec *clusterv1.MachineSpec) {
	template := controlPlane.Spec.MachineTemplate.Spec
	spec.ReadinessGates = slices.Clone(template.ReadinessGates)
	spec.Deletion = clusterv1.MachineDeletionSpec{
		NodeDrainTimeoutSeconds:        template.Deletion.NodeDrainTimeoutSeconds,
		NodeVolumeDetachTimeoutSeconds: template.Deletion.NodeVolumeDetachTimeoutSeconds,
		NodeDeletionTimeoutSeconds:     template.Deletion.NodeDeletionTimeoutSeconds,
	}
	if spec.Deletion.NodeDeletionTimeoutSeconds == nil {
		// The API defaults it, so it has to be stated: see plan.SyncFields.
		spec.Deletion.NodeDeletionTimeoutSeconds = new(clusterv1.DefaultNodeDeletionTimeoutSeconds)
	}
	spec.Taints = slices.Clone(template.Taints)
}

// withAnnotation copies annotations and adds one.
func withAnnotation(annotations map[string]string, key, value string) map[string]string {
	more := map[string]string{key: value}
	for name, value := range annotations {
		if name != key {
			more[name] = value
		}
	}
	return more
}

// templateAnnotations returns the annotations of the template, and the annotations of an object under keys that belong
// to the controller.
func templateAnnotations(controlPlane *controlplanev1.KubeadmControlPlane, object metav1.Object, keys ...string) map[string]string {
	annotations := controlPlane.Spec.MachineTemplate.ObjectMeta.Annotations
	for _, key := range keys {
		if value, exists := object.GetAnnotations()[key]; exists {
			annotations = withAnnotation(annotations, key, value)
		}
	}
	return annotations
}
