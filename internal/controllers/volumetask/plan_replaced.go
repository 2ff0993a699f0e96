// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// saveReplaced returns nil when a restore may remove the old copy: it is in a backup, or its machine is dead. A copy that exists and
// cannot be saved stays.
func (s *state) saveReplaced() *plan.Decision {
	isDead := s.record.Source.Machine == "" || s.record.OldSilent && !s.sourceIsReady()
	switch {
	case !s.isRestore() || !s.keeps(oldCopy) || s.record.OldSaved || isDead:
		return nil
	case s.canceled():
		return s.keepBoth("it was canceled after the switch")
	}
	run := volumetasks.Run{Verb: volumetasks.SaveOld, Unready: !s.sourceIsReady(), Grace: graceOf(nil)}
	switch running := s.await(run, plan.Nothing, "saving the data that the restore has replaced"); {
	case running != nil:
		return running
	case s.Job.Err == "":
		s.record.OldSaved, s.record.Figures = true, append(s.record.Figures, s.Job.Figures...)
		return s.save("its old copy is saved")
	case s.Job.Silent && !s.sourceIsReady():
		s.record.OldSilent = true
		return s.save("its source does not answer")
	}
	s.record.Problem = records.Short("the replaced data could not be saved: "+s.Job.Err) + retained
	return s.end(volumetasks.Succeeded)
}
