// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"time"

	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// waitsForWindow reports whether a rollout gets no extra host.
func waitsForWindow(s state) bool { return s.Gate.Closed && len(s.outdated) > 0 }

// unjoinedHosts make a correction take effect between windows: outdated hosts that have not joined run no Pods.
func unjoinedHosts(s state) []*host {
	if !waitsForWindow(s) || preflight(s) != nil {
		return nil
	}
	return firstBatch(where(s.outdated, func(h *host) bool {
		return h.Spec.ProviderID == "" && (h.machine == nil || !machines.HasJoined(h.machine))
	}))
}

// isAged reports whether a host is replaced for its age. Between windows that counts only while a successor exists, so that the pool
// is up to date then.
func isAged(s state, h *host) bool {
	aged, _ := s.Gate.Aged(h, s.Now)
	return aged && notHeld(h) && (!s.Gate.Closed || len(s.Hosts) > s.replicas)
}

// gateRecheck returns the time at which a window opens or closes, or a host reaches the maximum age.
func gateRecheck(s state) time.Time {
	next := s.Gate.Recheck
	for _, h := range s.current {
		_, due := s.Gate.Aged(h, s.Now)
		next = plan.Earliest(next, due)
	}
	return next
}
