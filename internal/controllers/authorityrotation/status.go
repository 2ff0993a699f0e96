// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// Status is the part of a Cluster's status that this controller reports: the condition RotatingAuthorities.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

func status(s Snapshot, progress authorities.Progress, outcome plan.Outcome) Status {
	var condition metav1.Condition
	switch {
	case authorities.Pending(s.Cluster):
		condition = rotatingCondition(s, progress, outcome)
	case progress.Request != "":
		condition = conditions.False(clusterv1.RotatingAuthoritiesCondition, clusterv1.AuthoritiesRotatedReason, "")
	default:
		return Status{} // the request was withdrawn before the rotation started
	}
	list := []metav1.Condition{condition}
	if progress.Step > 0 || authorities.WasRemoved(s.Cluster) {
		list = append(list, authorities.Begun.Condition(facts.Subject{}, ""))
	}
	return Status{Conditions: conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now, list...)}
}

func rotatingCondition(s Snapshot, progress authorities.Progress, outcome plan.Outcome) metav1.Condition {
	reason, message := windows.ReasonOr(outcome.Reason, clusterv1.RotatingAuthoritiesReason), "Not started"
	if progress.Step > 0 {
		message = fmt.Sprintf("Step %d of %d (%s)", progress.Step, len(authorities.Steps()), progress.Current().Title)
	}
	switch {
	case outcome.Kind == plan.Blocked:
		reason, message = outcome.Reason, message+": "+outcome.Message
	case s.LastFailure != nil:
		message += ": " + s.LastFailure.Message
	case outcome.Message != "":
		message += ": " + outcome.Message
	}
	return conditions.True(clusterv1.RotatingAuthoritiesCondition, reason, message)
}
