// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// A Machine usually starts or is updated within usualStart, and is drained or deleted within usualStop.
// A controller reacts within usualReaction.
const usualStart, usualStop, usualReaction = 5 * time.Minute, time.Minute, 20 * time.Second

// ordinaryReasons occur in each creation and rollout. Another reason may be a failure, unless its controller only waits.
var ordinaryReasons = []string{
	"NotReady", "NotAvailable", "NotProvisioned", "NotCompleted", "Provisioning", "LoadingImages", "Bootstrapping",
	"NotReported", "NodeDoesNotExist", "NodeNotReady", "NodeNotHealthy", "NotObserved", "HealthUnknown", "AvailableUnknown", addons.StartingReason,
	clusterv1.RollingOutReason, clusterv1.ScalingUpReason, clusterv1.ScalingDownReason, clusterv1.DeletingReason, "DrainingNode", "DeletingNode",
}

// OrdinaryUntil returns the time until which a root cause is a normal step of a change; zero if it is none. Each Machine must
// be ready, or be starting, stopping or in an update.
func OrdinaryUntil(tree clustertree.Tree, root Problem) time.Time {
	c := root.Condition
	if until := ordinaryOutageUntil(c); !until.IsZero() {
		return until
	}
	if c.Reason == starts.WaitingReason {
		return c.LastTransitionTime.Add(usualTurn)
	}
	if c.Type == healing.Condition && c.Reason == healing.RepairingReason && !root.NeedsAction {
		return healing.RecordOf(root).Since.Add(usualStart)
	}
	usual := root.Outcome.State == outcomes.Waiting && root.Outcome.Reason == c.Reason ||
		slices.Contains(ordinaryReasons, c.Reason) || strings.HasPrefix(c.Reason, "WaitingFor") || inplace.RecordOf(root).Active() || getsObjects(tree, root.Object)
	if !usual || root.IsHeld() || root.NeedsAction {
		return time.Time{}
	}
	if root.Replacement != nil || root.Outcome.State == outcomes.Failing || IsOfOtherProvider(root.Object) && foreign.ReportsFailure(c.Message) {
		return time.Time{}
	}
	var limits []time.Time
	var lastReady time.Time
	for _, machine := range tree.Machines {
		switch record := inplace.RecordOf(&machine); {
		case machine.DeletionTimestamp != nil:
			limits = append(limits, stopLimit(tree, machine))
		case record.Problem != "" || conditions.HasStatus(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse):
			return time.Time{}
		case record.Step == inplace.Draining:
			limits = append(limits, record.Since.Add(usualStop))
		case record.Active():
			limits = append(limits, record.Since.Add(usualStart))
		case isReady(clustertree.OfMachine(machine)):
			if ready := conditions.Find(machine.Status.Conditions, clusterv1.ReadyCondition); ready != nil && ready.LastTransitionTime.After(lastReady) {
				lastReady = ready.LastTransitionTime.Time
			}
		case conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionUnknown) && machine.Status.NodeRef.IsDefined():
			// Nodes cannot be read while the only API server is updated. Otherwise this one has stopped reporting.
			if planes := tree.ControlPlaneMachines(); len(planes) != 1 || !inplace.RecordOf(&planes[0]).Active() {
				return time.Time{}
			}
		default:
			limits = append(limits, machine.CreationTimestamp.Add(usualStart))
		}
	}
	// Between two Machines of a rollout, all are ready. Their owners report that with a delay.
	between := negativePolarityConditions[c.Type] || c.Type == clusterv1.MachinesReadyCondition || IsAboutAddons(c)
	switch {
	case c.Reason == "NotReported", len(limits) == 0 && between && c.LastTransitionTime.After(lastReady):
		limits = append(limits, c.LastTransitionTime.Add(usualReaction))
	case len(limits) == 0 && lastReady.IsZero():
		return time.Time{}
	case len(limits) == 0:
		return lastReady.Add(usualReaction)
	}
	return slices.MinFunc(limits, time.Time.Compare)
}

// getsObjects reports whether a Machine is so new that its owner is still creating the objects to which it refers.
func getsObjects(tree clustertree.Tree, machine clustertree.Object) bool {
	return lacksObject(machine) && metav1.GetControllerOf(machine) != nil && tree.Now.Sub(machine.GetCreationTimestamp().Time).Abs() < usualReaction
}

// stopLimit gives a provider more time than a drain, because it cleans a host or waits for a cloud.
func stopLimit(tree clustertree.Tree, machine clusterv1.Machine) time.Time {
	if infra := tree.InfraMachines[machine.Name]; infra != nil && infra.GetDeletionTimestamp() != nil {
		return infra.GetDeletionTimestamp().Add(usualStart)
	}
	return machine.DeletionTimestamp.Add(usualStop)
}
