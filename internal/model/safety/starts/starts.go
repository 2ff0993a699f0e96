// SPDX-License-Identifier: Apache-2.0

// Package starts has the words with which the parts of a new cluster report that it is queued. The queue is in the engine; see ADR 105.
package starts

import "github.com/slipway-project/slipway/internal/model/plan"

// WaitingReason is that of ScalingUp on a control plane or a MachineSet whose new cluster gets its keys and Machines after other clusters.
const WaitingReason = "WaitingForTurn"

// Message has no position in the queue, because each change of it would be a write for each cluster.
const Message = "the cluster waits in the queue of new clusters, and starts by itself"

// Hold is the decision of a part that waits.
func Hold() plan.Decision { return plan.Wait(WaitingReason, Message).AsPlanned() }

// ReasonOr returns the reason for a condition that reports an outcome.
func ReasonOr(outcome plan.Outcome, otherwise string) string {
	if outcome.Reason == WaitingReason {
		return WaitingReason
	}
	return otherwise
}
