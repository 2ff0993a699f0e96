// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
)

// mixed is the additional state of a run in which all operations meet. Such a run also has a recovery and updates.
type mixed struct {
	// sim is the management cluster that has the Cluster.
	sim  *simulation
	user advisedUser
	// moving is true while a move runs, whose fence refuses the user's changes.
	moving bool
	// hit is true once a fault has taken a control plane.
	hit bool
	// curableSince is zero unless only a correction that has not begun keeps the API down.
	curableSince time.Time
}

// cureTimeout covers the faults of a run that delay any controller.
const cureTimeout = 4 * longestFault

// runMixed plays the steps. Then the user, who only follows slipway why, must reach a healthy cluster.
func (sim *simulation) runMixed(_ uint64, start initialCluster, steps []Step) {
	m := &mixed{sim: sim, user: advisedUser{tried: map[string]int{}, events: map[types.UID]*unstructured.Unstructured{}}}
	sim.mixed, sim.recovery, sim.updates = m, newRecovery(sim), newUpdates(sim)
	if slices.ContainsFunc(steps, func(step Step) bool { return step.Name == moveStep }) {
		newPair(sim, start).changing = workerRole | controlPlaneRole
	} else {
		sim.startProcess()
	}
	end := sim.now
	for _, step := range steps {
		sim.after(step.At, func() { m.play(step) })
		if over := sim.now.Add(step.At + step.Duration); over.After(end) {
			end = over
		}
	}
	m.runUser()
	for sim.runNext(end) {
		m.runMoves()
	}
	sim.runUntil(end)
	m.user.watching = true
	m.sim.checkConvergence(2 * convergenceTimeout)
	switch v := sim.violation; {
	case v == nil || v.Invariant != invariantConvergence:
	case m.user.toldOfLoss:
		sim.violation = nil
	default:
		v.Invariant, v.Message = invariantAdviceWorks, "slipway why ends with: "+m.user.lastAnswer+"\n  "+v.Message
	}
}

func (m *mixed) play(step Step) {
	if m.moving {
		m.sim.after(10*time.Second, func() { m.play(step) })
		return
	}
	m.sim.logf("* %s", step.Name)
	m.hit = m.hit || slices.Contains(lossesOfMachines, step.Name) || step.Name == "the user deletes a control plane Machine"
	stepTypes[step.Name].do(m.sim, step)
}

// runMoves is no event, because other events run between the requests of a command.
func (m *mixed) runMoves() {
	for p := m.sim.pair; p != nil && len(p.typed) > 0; p.typed = p.typed[1:] {
		m.moving = true
		p.typed[0]()
		if last := p.unfinished; last != nil {
			p.execute(command{source: last.source, selection: last.selection, rollback: true})
		}
		m.moving, p.unfinished = false, nil
	}
}

// onChange follows the Cluster to its management cluster. It does nothing in other kinds of runs.
func (m *mixed) onChange(after *unstructured.Unstructured) {
	if m == nil {
		return
	}
	home := m.sim.home()
	home.rotationRequested = m.sim.rotationRequested
	m.sim, home.recovery.sim, home.updates.sim = home, home, home
	if after != nil && after.GetKind() == clusterKind.Kind && !m.hit {
		if status, message := condition(after, clusterv1.EtcdQuorumLostCondition); status == "True" {
			home.reportViolation(invariantAdviceWorks, "no machine is lost, but the Cluster reports: %s", message)
		}
	}
}

// checkCure checks that a corrected spec reaches a broken control plane, whatever else runs or waits.
func (m *mixed) checkCure() {
	sim, wanted := m.sim, m.sim.updates.wanted[controlPlaneGroup]
	curable := !sim.workload.apiAvailable() && !isPausedCluster(sim.find(clusterKind, clusterName)) &&
		len(sim.invariants.machines(func(machine *clusterv1.Machine) bool {
			n := sim.updates.node(machine.Name)
			return n.answers() && n.controlPlane && n.stopped && !n.busy() && !sim.recovery.host(n.providerID).fenced && machine.DeletionTimestamp == nil &&
				n.next.fault() != noFault && wanted.fault() == noFault && wanted.version >= n.version && wanted.command == n.settings.command
		})) > 0
	switch {
	case !curable:
		m.curableSince = time.Time{}
	case m.curableSince.IsZero():
		m.curableSince = sim.now
	case sim.now.Sub(m.curableSince) > cureTimeout:
		sim.reportViolation(invariantCureFirst, "the spec was corrected %s ago, and the API is still down%s", cureTimeout, sim.conditionMessages())
	}
}

// unmetGoals is empty in other kinds of runs.
func (m *mixed) unmetGoals(cluster *unstructured.Unstructured) []string {
	if m == nil {
		return nil
	}
	if status, message := condition(cluster, etcdv1.EtcdSnapshotCurrentCondition); status != "" && status != "True" {
		return []string{message}
	}
	if isPausedCluster(cluster) {
		return []string{"the Cluster is paused"}
	}
	return nil
}
