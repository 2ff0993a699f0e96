// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// RefusedRepair returns the Machine that an object is or belongs to, and the refusal of its provider to replace it; nil if there is none.
func RefusedRepair(tree clustertree.Tree, object clustertree.Object) (*clusterv1.Machine, *metav1.Condition) {
	machine := machineOf(tree, object)
	if machine == nil || machines.Deleting(machine) || !repair.Asked(machine) {
		return nil, nil
	}
	return machine, withStatus(clustertree.OfMachine(*machine), repair.Condition, metav1.ConditionFalse)
}

// RepairNotes names the last step of each repair on a host. A Machine and its objects get only their own.
func RepairNotes(tree clustertree.Tree, object clustertree.Object) (notes []string) {
	own := machineOf(tree, object)
	for i := range tree.Machines {
		machine := &tree.Machines[i]
		if !machines.AwaitsRemediation(machine) || own != nil && own.Name != machine.Name {
			continue
		}
		if attempt := repair.LastAttempt(machine); attempt.Step != "" {
			notes = append(notes, "The last step in the repair of Machine "+machine.Name+" is "+attempt.String()+".")
		}
	}
	return notes
}
