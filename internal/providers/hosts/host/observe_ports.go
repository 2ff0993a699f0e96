// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"slices"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// withTrials adds the trials of ports for a host that is free or has a node. It repeats a failure with new facts, because the host or a
// program on it may have stopped in between.
func (o *observer) withTrials(ctx context.Context, s Snapshot, facts hosts.Facts) (_ hosts.Facts, err error) {
	prober, canTry := o.remote.(operations.PortProber)
	peers, alone := hosts.Peers(s.Host, facts.System, s.Others)
	free := s.Host.Spec.Claim == nil && facts.ClaimID == ""
	if !canTry || !free && (s.Machine == nil || !facts.Installed) || len(peers) == 0 && !alone {
		return facts, nil
	}
	facts.Trials = prober.TryPorts(ctx, s.Host, facts, peers)
	if slices.ContainsFunc(facts.Trials, func(trial hosts.PortTrial) bool { return len(trial.Closed) > 0 }) {
		if facts, err = o.remote.Inspect(ctx, s.Host); err == nil {
			facts.Trials = prober.TryPorts(ctx, s.Host, facts, peers)
		}
	}
	return facts, err
}

// gainedPeer reports whether the last trial came from outside, and another Host can now replace it.
func gainedPeer(s Snapshot) bool {
	facts := s.Inspection.Facts
	_, alone := hosts.Peers(s.Host, facts.System, s.Others)
	return !alone && len(facts.Trials) > 0 && facts.Trials[0].From == ""
}
