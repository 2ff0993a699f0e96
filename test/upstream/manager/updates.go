// SPDX-License-Identifier: Apache-2.0

package main

import (
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
	v1 "sigs.k8s.io/cluster-api/api/runtime/hooks/v1alpha1"
)

// takeSpec accepts every change of a bootstrap configuration.
func takeSpec(desired runtime.RawExtension) v1.Patch {
	return v1.Patch{PatchType: v1.JSONPatchType, Patch: encode([]object{{"op": "add", "path": "/spec", "value": decode[object](desired.Raw)["spec"]}})}
}

func canUpdateMachine(request *v1.CanUpdateMachineRequest, response *v1.CanUpdateMachineResponse) {
	response.BootstrapConfigPatch = takeSpec(request.Desired.BootstrapConfig)
}

func canUpdateMachineSet(request *v1.CanUpdateMachineSetRequest, response *v1.CanUpdateMachineSetResponse) {
	response.BootstrapConfigTemplatePatch = takeSpec(request.Desired.BootstrapConfigTemplate)
}

var started sync.Map

// updateMachine needs two calls, and changes no machine.
func updateMachine(request *v1.UpdateMachineRequest, response *v1.UpdateMachineResponse) {
	if _, again := started.LoadOrStore(request.Desired.Machine.Name, true); !again {
		response.RetryAfterSeconds = 1
		return
	}
	record(request, "UpdateMachine", request.Desired.Machine.Name, decode[object](request.Desired.BootstrapConfig.Raw)["spec"].(object)["preKubeadmCommands"])
}
