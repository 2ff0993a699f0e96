// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"cmp"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

func write(m Machine, record healing.Record) []plan.Action {
	record.Cause, record.Detail = records.Short(record.Cause), records.Short(record.Detail)
	return []plan.Action{inplace.Swap(machineKind, m, healing.RecordAnnotation, records.Encode(record), record.Message())}
}

func (s state) fail(m Machine, cause string) []plan.Action {
	record := m.record().At(healing.Failed, s.Now)
	// A member that is still listed was not removed by this rebuild, so a later removal is somebody else's.
	record.Detail, record.Interrupted = cause, m.record().Step == healing.Removing && (m.Report == nil || s.memberOf(m).ID == 0)
	return write(m, record)
}

// wait records a cause, and gives up when the step has had its time in this process.
func (s state) wait(m Machine, cause string) []plan.Action {
	record := m.record()
	if precedence.Unheld(min(s.Now.Sub(record.Since), s.Now.Sub(s.Watching)), s.Cluster, m.Machine, s.Now) > patience[record.Step] {
		return s.fail(m, cause)
	}
	if record.Detail == records.Short(cause) {
		return nil
	}
	record.Detail = records.Short(cause)
	return []plan.Action{inplace.Swap(machineKind, m, healing.RecordAnnotation, records.Encode(record), inplace.DetailReason)}
}

func command(m, on Machine, args ...string) plan.Action {
	record := m.record()
	return plan.Operate{System: healing.System, Reason: cmp.Or(record.Cause, "a user has requested it"), Operation: healing.Operation{
		Machine: plan.RefTo(machineKind, m), ID: record.ID, Step: record.Step, On: plan.RefTo(machineKind, on), Args: args,
	}}
}

// operate runs a command of the agent for m, and then takes m to a step unless that is empty.
func (s state) operate(m, on Machine, then healing.Step, args ...string) []plan.Action {
	record, actions := m.record(), []plan.Action{command(m, on, args...)}
	if s.LastFailure.Of(actions[0]) {
		if noted := s.wait(m, s.LastFailure.Message); noted != nil {
			return noted
		}
	}
	if then != "" {
		actions = append(actions, write(m, record.At(then, s.Now))...)
	}
	return actions
}
