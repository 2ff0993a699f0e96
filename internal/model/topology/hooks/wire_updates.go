// SPDX-License-Identifier: Apache-2.0

package hooks

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// MachineObjects describe a machine. ObjectOf makes each object.
type MachineObjects struct {
	Machine               *unstructured.Unstructured `json:"machine"`
	InfrastructureMachine *unstructured.Unstructured `json:"infrastructureMachine"`
	BootstrapConfig       *unstructured.Unstructured `json:"bootstrapConfig,omitempty"`
}

// CanUpdateMachineRequest asks which differences an extension can remove in place.
type CanUpdateMachineRequest struct {
	Current MachineObjects `json:"current"`
	Desired MachineObjects `json:"desired"`
}

// CanUpdateMachineResponse has patches for the current objects. The update is possible if they result in the desired specs.
type CanUpdateMachineResponse struct {
	Response
	MachinePatch               Patch `json:"machinePatch,omitzero"`
	InfrastructureMachinePatch Patch `json:"infrastructureMachinePatch,omitzero"`
	BootstrapConfigPatch       Patch `json:"bootstrapConfigPatch,omitzero"`
}

// MachineSetObjects describe the machines of a set. ObjectOf makes each object.
type MachineSetObjects struct {
	MachineSet                    *unstructured.Unstructured `json:"machineSet"`
	InfrastructureMachineTemplate *unstructured.Unstructured `json:"infrastructureMachineTemplate"`
	BootstrapConfigTemplate       *unstructured.Unstructured `json:"bootstrapConfigTemplate,omitempty"`
}

// CanUpdateMachineSetRequest is like CanUpdateMachineRequest, for all machines of a set.
type CanUpdateMachineSetRequest struct {
	Current MachineSetObjects `json:"current"`
	Desired MachineSetObjects `json:"desired"`
}

// CanUpdateMachineSetResponse is like CanUpdateMachineResponse.
type CanUpdateMachineSetResponse struct {
	Response
	MachineSetPatch                    Patch `json:"machineSetPatch,omitzero"`
	InfrastructureMachineTemplatePatch Patch `json:"infrastructureMachineTemplatePatch,omitzero"`
	BootstrapConfigTemplatePatch       Patch `json:"bootstrapConfigTemplatePatch,omitzero"`
}

// UpdateMachineRequest starts or continues an update in place.
type UpdateMachineRequest struct {
	Desired MachineObjects `json:"desired"`
}
