// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forRefusedRepair offers to delete the Machine only if its data is given up, because that destroys its node without a successor.
func (a Advisor) forRefusedRepair(cause diagnosis.Problem) []Suggestion {
	machine, refusal := diagnosis.RefusedRepair(a.Tree, cause.Object)
	if refusal == nil {
		return nil
	}
	steps := []Suggestion{advice("Machine " + machine.Name + " is not replaced: " + refusal.Message)}
	if refusal.Reason != repair.NoSpareReason {
		return steps
	}
	namespace := operations.NamespaceFlag(machine.Namespace)
	if host := a.Tree.HostOf(machine.Name); host != "" {
		steps = append(steps, advice("switch the host on, or solve its findings:"), run("slipway host check %s%s", host, namespace))
	}
	steps = append(steps, advice("or add a Host, and the Machine is replaced there:"), run("slipway host add USER@ADDRESS --key FILE%s", namespace))
	return append(steps, forDiscarded(machine)...)
}
