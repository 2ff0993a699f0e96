// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// failedDeliveries returns the Machines that lack loaded images or registry settings, which no condition shows. A Cluster gets one for
// each reason, because a lost image or Secret concerns all its Machines.
func failedDeliveries(tree clustertree.Tree, object clustertree.Object) (warnings []Problem) {
	reported := map[string]bool{}
	for _, machine := range tree.Machines {
		concerned := object.Kind == clusterv1.ClusterKind || object.Kind == clustertree.MachineKind.Kind && object.GetName() == machine.Name
		receipt := delivery.ReceiptOf(&machine)
		if !concerned || receipt.Reason == "" || reported[receipt.Reason] || machine.DeletionTimestamp != nil {
			continue
		}
		reported[receipt.Reason] = true
		condition := conditions.False("Delivered", receipt.Reason, "images or registry settings do not reach its node: "+receipt.Message)
		warnings = append(warnings, Problem{Object: clustertree.OfMachine(machine), Condition: condition, NeedsAction: true})
	}
	return warnings
}
