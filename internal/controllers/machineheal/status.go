// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// conditionsOf returns the condition and its fact; none without a finding. A machine that does not answer has none, because the last one
// may be stale.
func (s state) conditionsOf(m Machine) []metav1.Condition {
	found, record, held := s.findingOf(m), m.record(), ""
	switch {
	case machines.Deleting(m.Machine):
		return nil
	case record.Active() && (record.Started || record.Rebuild):
		return []metav1.Condition{conditions.False(healing.Condition, healing.RepairingReason, record.Message())}
	case found.reason == "":
		return nil
	case found.refusal != "":
		found.message, held = found.message+"; it cannot be repaired now: "+found.refusal, s.kindOfRefusal(m, found)
	default:
		if cause := s.needsUser(m, found); cause != "" {
			found.message, held = found.message+"; the repair needs a request: "+cause, healing.OnRequest
		}
		if record.Step == healing.Failed && (record.Started || record.Rebuild) && s.Now.Sub(record.Since) < limitPeriod {
			found.message += "; the last one failed: " + record.Detail
		}
	}
	list := []metav1.Condition{conditions.False(healing.Condition, found.reason, records.Short(found.message))}
	if held != "" {
		list = append(list, healing.Held.Condition(facts.Subject{}, held))
	}
	return list
}

// kindOfRefusal returns the reason of the fact healing.Held.
func (s state) kindOfRefusal(m Machine, found finding) string {
	switch answer, _ := s.otherOperations(); {
	case found.reason != healing.EtcdDamagedReason:
	case !s.votes(m).Without(m.Name).HasQuorum():
		return healing.NoMajority
	case answer == precedence.Waits && s.needsUser(m, found) == "":
		return healing.Later
	}
	return healing.Refused
}
