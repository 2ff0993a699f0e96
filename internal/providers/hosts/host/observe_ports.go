// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// trialInterval applies after a success. A trial costs commands on three hosts, and a load balancer may take its listener for an API server.
const trialInterval = 15 * time.Minute

// trialsHold reports whether the last trials succeeded, and new ones would try the same.
func trialsHold(s Snapshot, facts hosts.Facts) bool {
	last := s.Inspection.Facts
	return len(last.Trials) > 0 && !anyClosed(last) && !gainedPeer(s) &&
		last.System.NodeAddress == facts.System.NodeAddress && slices.Equal(last.Ports, facts.Ports)
}

func anyClosed(facts hosts.Facts) bool {
	return slices.ContainsFunc(facts.Trials, func(trial hosts.PortTrial) bool { return len(trial.Closed)+len(trial.ClosedUDP) > 0 })
}

// withTrials adds the trials of ports for a host that is free or has a node. It repeats a failure with new facts, because the host or a
// program on it may have stopped in between.
func (o *observer) withTrials(ctx context.Context, s Snapshot, facts hosts.Facts) (_ hosts.Facts, err error) {
	prober, canTry := o.remote.(operations.PortProber)
	peers, alone := hosts.Peers(s.Host, facts.System, s.Others)
	free := s.Host.Spec.Claim == nil && facts.ClaimID == ""
	// The ports of a free host with ufw or firewalld open with its claim.
	s.Inspection = Inspection{Facts: facts}
	if free && facts.System.Firewall != "" && hosts.MayOpen(s.Host) || rulesAreDue(s) {
		return facts, nil
	}
	hasNode := s.Machine != nil && facts.Installed
	awaitsPeer := len(peers) == 0 && !alone
	if !canTry || !free && !hasNode || awaitsPeer {
		return facts, nil
	}
	facts.Trials = prober.TryPorts(ctx, s.Host, facts, peers)
	if anyClosed(facts) {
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
