// SPDX-License-Identifier: Apache-2.0

package messages_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/messages"
)

// The check must detect a decision that reads a message, and accept one that quotes it.
func TestDecisionsThatReadMessages(t *testing.T) {
	type snapshot struct {
		Sets        []*clusterv1.MachineSet
		LastFailure *plan.Failure
	}
	set := &clusterv1.MachineSet{}
	set.Status.Conditions = []metav1.Condition{{Type: "ScalingUp", Status: metav1.ConditionFalse, Reason: "Disabled", Message: "creation is disabled"}}
	state := snapshot{Sets: []*clusterv1.MachineSet{set}, LastFailure: &plan.Failure{Action: "delete Machine m", Reason: "ActionFailed"}}
	for name, test := range map[string]struct {
		reason  func(snapshot) string
		message func(snapshot) string
		reads   bool
	}{
		"reads the message of a condition": {reads: true, reason: func(s snapshot) string {
			if strings.Contains(s.Sets[0].Status.Conditions[0].Message, "disabled") {
				return "Disabled"
			}
			return "Enabled"
		}},
		"reads the text of a failed action": {reads: true, reason: func(s snapshot) string {
			if strings.HasPrefix(s.LastFailure.Action, "delete") {
				return "Retrying"
			}
			return "Waiting"
		}},
		"reads the reason of a condition": {reason: func(s snapshot) string { return s.Sets[0].Status.Conditions[0].Reason }},
		"quotes a message": {
			reason:  func(snapshot) string { return "Waiting" },
			message: func(s snapshot) string { return "MachineSet: " + s.Sets[0].Status.Conditions[0].Message },
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := messages.Checked(engine.Controller[snapshot, clusterv1.ClusterStatus]{Plan: func(s snapshot) plan.Plan[clusterv1.ClusterStatus] {
				decided := plan.Plan[clusterv1.ClusterStatus]{Outcome: plan.Outcome{Kind: plan.Waiting, Reason: test.reason(s)}}
				if test.message != nil {
					decided.Status.Conditions = []metav1.Condition{{Type: "Available", Message: test.message(s)}}
				}
				return decided
			}}, 1)
			if violations := c.Invariants(state, c.Plan(state)); len(violations) > 0 != test.reads {
				t.Errorf("the violations are %q", violations)
			}
			if message := set.Status.Conditions[0].Message; message != "creation is disabled" {
				t.Errorf("the check changed the snapshot: %s", message)
			}
		})
	}
}
