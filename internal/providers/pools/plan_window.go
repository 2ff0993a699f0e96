// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// waitsForWindow reports whether a rollout gets no extra host.
func waitsForWindow(s state) bool { return s.Gate.Closed && len(s.outdated) > 0 }

// unjoinedHosts make a correction take effect between windows: outdated hosts that have not joined run no Pods.
func unjoinedHosts(s state) []*host {
	if !waitsForWindow(s) || runningHost(s) != nil || preflight(s) != nil {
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

// runningHost returns the host whose version and spec new ones get while an upgrade waits for its window; nil at other times.
func runningHost(s state) *host {
	if !s.Gate.Closed || !slices.ContainsFunc(s.all, func(h *host) bool { return h.machine != nil && machines.HasJoined(h.machine) }) {
		return nil
	}
	var running []string
	for _, h := range s.all {
		running = append(running, h.Annotations[clusterv1.PoolMachineVersionAnnotation])
	}
	wanted := s.MachinePool.Spec.Template.Spec.Version
	if kept := machines.PoolVersion(running, wanted, controlPlaneVersions(s)); kept != wanted {
		return s.all[slices.Index(running, kept)]
	}
	return nil
}

func newHostVersion(s state) string {
	if model := runningHost(s); model != nil {
		return model.Annotations[clusterv1.PoolMachineVersionAnnotation]
	}
	return s.MachinePool.Spec.Template.Spec.Version
}

func controlPlaneVersions(s state) (list []string) {
	for _, machine := range s.Machines {
		if machines.IsControlPlane(machine) && machine.Labels[clusterv1.MachinePoolNameLabel]+machine.Labels[clusterv1.MachineSetNameLabel] == "" {
			list = append(list, machine.Spec.Version)
		}
	}
	return list
}
