// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// forVolumes comes before all advice to delete a Machine, which would wait too, and could not be taken back.
func (a Advisor) forVolumes(cause diagnosis.Problem) []Suggestion {
	machine := diagnosis.HeldMachine(a.Tree, cause.Condition)
	if machine == nil || diagnosis.AsksAboutUpdate(cause.Condition) {
		return nil
	}
	namespace, host := operations.NamespaceFlag(machine.Namespace), a.Tree.HostOf(machine.Name)
	steps := []Suggestion{advice("see the volumes of all Machines:"), run("slipway volume list %s%s", machine.Spec.ClusterName, namespace)}
	switch message := cause.Condition.Message; {
	case strings.Contains(message, string(volumes.UpdateInPlace)):
		if obstacle := a.workerObstacle(machine); obstacle != "" {
			steps = append(steps, advice("to keep the data, undo the change; no update in place is possible, because "+obstacle+":"), a.editSpec(cause.Object))
		} else {
			steps = append(steps, advice("keep the data with an update in place:"), a.setStrategy(cause.Object, inplace.Only))
		}
	case strings.Contains(message, string(volumes.RepairHost)) && host != "":
		steps = append(steps, advice("to keep the data, switch the host on, or solve its findings:"), run("slipway host check %s%s", host, namespace))
	}
	return append(steps, advice("if you do not need the data of Machine "+machine.Name+", or have a copy:"), discard(machine))
}

func discard(machine *clusterv1.Machine) Suggestion {
	return Suggestion{Text: volumes.DiscardCommand(machine), Command: true}
}

// forDiscarded is for a failed Machine that waits for a spare Host. The claims of its volumes go only with it.
func forDiscarded(machine *clusterv1.Machine) []Suggestion {
	if !volumes.Discarded(machine) {
		return nil
	}
	return []Suggestion{
		advice("or delete the Machine now, so that its StatefulSets start elsewhere with empty volumes:"), deleteMachine(machine.Namespace, machine.Name),
	}
}

// heldMachineOf returns a Machine of a control plane or MachineDeployment whose deletion needs consent; nil if there is none.
func (a Advisor) heldMachineOf(object clustertree.Object) *clusterv1.Machine {
	for i := range a.Tree.Machines {
		machine := &a.Tree.Machines[i]
		if !volumes.Held(machine) {
			continue
		}
		owner := a.Tree.ControllerOf(clustertree.OfMachine(*machine))
		if owner != nil && a.userManagedObject(*owner).String() == a.userManagedObject(object).String() {
			return machine
		}
	}
	return nil
}
