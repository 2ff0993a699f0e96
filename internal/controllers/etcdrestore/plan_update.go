// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"fmt"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// isHalfUpdated reports whether an updater may have begun to change a machine, and has not succeeded.
func isHalfUpdated(update inplace.Record) bool {
	return update.Step != inplace.Recording && (update.Restarts() || update.Damaged || update.Step == inplace.Unknown)
}

// canRevert reports whether the programs from before an update can read the restored data. A snapshot was chosen for them.
func canRevert(update inplace.Record, proposal restore.Proposal) bool {
	return isHalfUpdated(update) && !update.Extension && (proposal.Snapshot != nil || !update.Irreversible && update.Version != "")
}

// updateNotes state the fate of the target's update in place.
func updateNotes(s state, proposal restore.Proposal) []string {
	target := s.machine(proposal.Target)
	switch {
	case target == nil || !isHalfUpdated(inplace.RecordOf(target)):
		return nil
	case canRevert(inplace.RecordOf(target), proposal):
		return []string{fmt.Sprintf("Machine %s returns to %s, and to the settings from before its update in place.", target.Name, target.Spec.Version)}
	}
	return []string{fmt.Sprintf("Machine %s keeps the binaries of its update in place. "+
		"If they do not start, slipway why names the next steps.", target.Name)}
}

// undoRefusal keeps converted data away from the programs that an unfinished restore has reverted; empty if there is no such risk.
func undoRefusal(s state, proposal restore.Proposal) string {
	target := s.machine(proposal.Target)
	if target == nil || proposal.Undo == "" {
		return ""
	}
	if update := inplace.RecordOf(target); update.RevertedBy == 0 || !update.Irreversible {
		return ""
	}
	return fmt.Sprintf("Machine %s has returned to %s, which cannot read the data from before the restore; "+
		"restore a snapshot with --again, or try its update again first", target.Name, target.Spec.Version)
}

// endUpdate records that the fence has ended the update of the target. It precedes the Install, so that the update cannot count as a success
// after its files are gone. It returns nil if there is nothing to record.
func endUpdate(s state) plan.Action {
	before := inplace.RecordOf(s.target)
	if !isHalfUpdated(before) {
		return nil
	}
	update := before
	if update.Step == inplace.Unknown {
		update = update.GivenUp(s.Now)
	} else if update.Active() && update.Step != inplace.CleaningUp {
		update = update.At(inplace.CleaningUp, s.Now)
		update.Damaged = true
		update.Problem = cmp.Or(update.Problem, "a restore of etcd has ended it")
	}
	if canRevert(before, s.running.Proposal) {
		update.RevertedBy = s.running.ID
	}
	if update == before {
		return nil
	}
	return inplace.Write(s.target, update, "it gets the restored data")
}

// isReverted reports whether the target gets its earlier programs back, and has not proven yet that they work.
func isReverted(s state) bool {
	update := inplace.RecordOf(s.target)
	return update.Damaged && update.RevertedBy == s.running.ID
}

// confirmRevert lets the update end as rolled back, so that the user can also take its version back.
func confirmRevert(s state) plan.Decision {
	update := inplace.RecordOf(s.target).At(inplace.CleaningUp, s.Now)
	update.Damaged, update.Irreversible = false, false
	return act("", inplace.Write(s.target, update, "its API answers with the binaries from before its update"))
}
