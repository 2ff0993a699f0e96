// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forEndlessDrain has the choices of a Machine whose drain for an update, a reboot or a maintenance cannot end; nil for other causes.
func (a Advisor) forEndlessDrain(cause diagnosis.Problem) []Suggestion {
	blocked := slices.ContainsFunc(cause.Outcomes, func(o outcomes.Outcome) bool { return o.Reason == drains.BlockedReason })
	isCause := cause.Outcome.Reason == drains.BlockedReason || cause.Condition.Type == clusterv1.UpdatingCondition
	if !blocked || !isCause || a.Tree.Cluster == nil {
		return nil
	}
	steps := []Suggestion{
		advice("let this drain stop the Pods above, which may be down until their Node returns; " +
			effective.DrainOutage + " in the ClusterSettings allows that for all drains:"),
		{Text: drains.ConsentCommand(cause), Command: true},
		advice("or remove the cause that the message names, and the drain begins by itself; to see the budgets:"),
	}
	steps = append(steps, a.runInWorkload("get poddisruptionbudgets --all-namespaces")...)
	if !inplace.RecordOf(cause).Active() {
		steps = append(steps, advice("or keep the Pods running, and return the host to service:"),
			Suggestion{Text: hostcare.RecordOf(cause).EndCommand(client.ObjectKeyFromObject(a.Tree.Cluster)), Command: true})
	}
	return steps
}
