// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// conditionOf returns the zero value without a finding. A machine that does not answer has none, because the last one may be stale.
func (s state) conditionOf(m Machine) metav1.Condition {
	switch found, record := s.findingOf(m), m.record(); {
	case machines.Deleting(m.Machine):
	case record.Active() && (record.Started || record.Rebuild):
		return conditions.False(healing.Condition, healing.RepairingReason, record.Message())
	case found.refusal != "":
		return conditions.False(healing.Condition, found.reason, records.Short(found.message+healing.Refused+found.refusal))
	case found.reason != "":
		if cause := s.needsUser(m, found); cause != "" {
			found.message += healing.OnRequest + cause
		}
		if record.Step == healing.Failed && (record.Started || record.Rebuild) && s.Now.Sub(record.Since) < limitPeriod {
			found.message += "; the last one failed: " + record.Detail
		}
		return conditions.False(healing.Condition, found.reason, records.Short(found.message))
	}
	return metav1.Condition{}
}
