// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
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

// saveReplaced returns nil when a restore may remove the old copy: it is in a backup, or is lost with its Machine anyway. A copy that
// cannot be saved stays, because a machine that does not answer may return with the newest data.
func (s *state) saveReplaced() *plan.Decision {
	source := named(s.Machines, s.record.Source.Machine)
	switch {
	case !s.isRestore() || !s.keeps(oldCopy) || s.record.OldSaved || source == nil || !s.sourceIsReady() && s.isDiscardedOn(source):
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
		s.record.Problem = fmt.Sprintf("the replaced data is not saved, because Machine %s does not answer%s; if its disk is lost, let the Machine go with: %s",
			source.Name, retained, volumes.DiscardCommand(source))
		return s.end(volumetasks.Succeeded)
	case s.age() < s.savePatience() && s.Now.Sub(s.Job.Ended) < savePause:
		return s.wait("the replaced data is not saved yet: %s", s.Job.Err)
	case s.age() < s.savePatience():
		return s.act("", s.operate(run))
	}
	s.record.Problem = records.Short("the replaced data could not be saved: "+s.Job.Err) + retained
	return s.end(volumetasks.Succeeded)
}

// isDiscardedOn is true if a user has already consented to the loss of the old copies with their Machine.
func (s *state) isDiscardedOn(machine *clusterv1.Machine) bool {
	return volumes.Discards(machine, volumes.WholeDisk) || !slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool {
		return s.keeper(v, oldCopy) != nil && !volumes.Discards(machine, v.Old.Name)
	})
}
