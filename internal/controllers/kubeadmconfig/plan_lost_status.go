// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"fmt"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// A move to another management cluster or a restore loses the status. The spec of the Machine stays,
// and names the Secret with the bootstrap data.

// recordedDataSecret returns the name in the spec of the Machine; empty when there is none.
func recordedDataSecret(s Snapshot) string {
	if s.Machine == nil || s.Machine.Spec.Bootstrap.DataSecretName == nil {
		return ""
	}
	return *s.Machine.Spec.Bootstrap.DataSecretName
}

// dataSecretCreated reports whether the bootstrap data was created. Its Secret may be gone.
func dataSecretCreated(s Snapshot) bool {
	return statusHasData(s.Config) || recordedDataSecret(s) != ""
}

// statusLost reports whether the status lacks the data that the Machine records. The Secret is then
// read once, even for a Machine with a Node, because it holds the rest of the status.
func statusLost(s Snapshot) bool { return recordedDataSecret(s) != "" && !statusHasData(s.Config) }

// nodeStateUnknown reports whether the Machine lost its status and has not been matched with its Node
// since. If it has joined, it needs neither a token nor new data.
func nodeStateUnknown(machine *clusterv1.Machine) bool {
	if !ptr.Deref(machine.Status.Initialization.BootstrapDataSecretCreated, false) && machine.Spec.Bootstrap.DataSecretName != nil {
		return true
	}
	node := conditions.Find(machine.Status.Conditions, clusterv1.NodeHealthyCondition)
	return machine.Spec.ProviderID != "" &&
		(node == nil || node.Reason != clusterv1.NodeDoesNotExistReason && len(nodestart.WaitsIn(machine.Status.Conditions)) == 0)
}

// waitForMachine needs a recheck, because it also depends on Secrets, which are not watched.
func waitForMachine(s Snapshot) plan.Decision {
	return plan.Wait("WaitingForMachineStatus", fmt.Sprintf("the status of Machine %s does not show yet whether its host has joined", s.Machine.Name)).
		RecheckAt(s.Now.Add(recheckSecrets))
}
