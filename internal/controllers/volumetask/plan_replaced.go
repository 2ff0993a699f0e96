// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"time"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// savePause is the time between two attempts to save the old copy.
const savePause = 10 * time.Second

// savePatience outlasts a restart of the agent or the store, and for a machine that does not answer also its reboot.
func (s *state) savePatience() time.Duration {
	switch {
	case s.Job.Silent:
		return startTimeout
	case s.Policy == nil || s.Policy.Spec.Backups == nil:
		return 0
	}
	return time.Minute + s.Job.Took
}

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
	case s.age() < s.savePatience() && s.Now.Sub(s.Job.Ended) < savePause:
		return s.wait("the replaced data is not saved yet: %s", s.Job.Err)
	case s.age() < s.savePatience():
		return s.act("", s.operate(run))
	}
	s.record.Problem = records.Short("the replaced data could not be saved: "+s.Job.Err) + retained
	return s.end(volumetasks.Succeeded)
}
