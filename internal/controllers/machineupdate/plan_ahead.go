// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// maxRemovals may fail; then unused programs stay until the next update. Servers ban clients whose logins keep failing.
const maxRemovals = 10

// stageAhead only saves time, so a failure stops nothing: the Machine's own update repeats the work, and reports its problems.
// The annotation comes before the files and goes after them.
func stageAhead(s Snapshot) plan.Decision {
	if held := hold(s); held != nil {
		return held.RecheckAt(s.Now.Add(maxPollInterval))
	}
	act := func(actions ...plan.Action) plan.Decision {
		return plan.Act(clusterv1.InPlaceUpdatingReason, "", actions...)
	}
	ref, staging := plan.RefTo(kind, s.Machine), inplace.Staging{Version: s.Ahead.Version}
	send := operate(inplace.Stage{Machine: ref, Version: s.Ahead.Version, Image: s.Ahead.Image}, "it is updated later")
	remove := plan.Operate{System: inplace.System, Operation: inplace.Unstage{Machine: ref}, Reason: "no update needs them", NoEvent: true}
	switch {
	case !hasStaging(s.Machine):
		return act(inplace.WriteStaging(s.Machine, staging, "it is updated later"))
	case staging.Version == "" || staging.Version != inplace.StagingOf(s.Machine).Version:
		forget := inplace.WriteStaging(s.Machine, inplace.Staging{}, "it does not wait for that version any more")
		if s.LastFailure.Of(remove) && s.LastFailure.Count >= maxRemovals {
			return act(forget)
		}
		return act(remove, forget)
	case s.Ahead.Staged:
		staging.Ended = true
		return act(inplace.WriteStaging(s.Machine, staging, "its node has the binaries"))
	case s.LastFailure.Of(send):
		staging.Ended = true
		staging.Problem = records.Short(s.LastFailure.Message)
		return act(inplace.WriteStaging(s.Machine, staging, "it gets the binaries when its update begins"), remove)
	}
	return act(send)
}
