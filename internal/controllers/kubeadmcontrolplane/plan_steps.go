// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// step is one entry of the list that a plan follows from top to bottom.
type step struct {
	// stopIf ends the list before this step.
	stopIf func(*state) bool
	// decide returns nil when there is nothing to do.
	decide func(*state) *plan.Decision
	// final ends the list after this step if it returned a decision.
	final bool
}

// machineSteps bring the Machines and the etcd members to the state in the spec. The first step that acts decides; see choice
// for steps that wait or are blocked.
var machineSteps = []step{
	{decide: correctBrokenMachine, final: true},
	{decide: holdForRestore, final: true},

	// Repair the existing Machines, whatever else is wrong.
	{decide: addMissingHooks},
	{decide: keepFirstMachine},
	{decide: followUpdate, final: true},
	{decide: holdForRebuild, final: true},
	{decide: removeStrayMember},
	{decide: releaseDeletingMachines},
	{decide: checkMaximum, final: true},
	{decide: remediate},
	{decide: spareHost},

	// Complete the control plane, and initialize it with the first Machine.
	{stopIf: lacksCertificates, decide: adoptMachines},
	{decide: completeMachines},
	{decide: checkDataLost, final: true},
	{decide: unsupportedVersionChange, final: true},
	{decide: protectSecrets, final: true},
	{decide: checkSurge, final: true},
	{decide: createFirstMachine, final: true},

	// Roll out, scale and join.
	{decide: upgradeRestoredData},
	{decide: waitForSnapshot, final: true},
	{decide: deleteOutdatedBeforeJoin},
	{decide: scaleUp},
	{decide: scaleDown},
	{decide: releaseNextJoin},
	{decide: forgetFailure},
	{decide: updateNext},
	{decide: waitForMachines, final: true},
	{stopIf: rolloutPending, decide: updateAddons},
	{decide: resetClusterVersion},
}

// lacksCertificates reports whether certificates are missing, without which no Machine can be created. decideDetails reports
// the problem.
func lacksCertificates(s *state) bool { return ensureCertificates(s.Snapshot) != nil }

func decideMachines(s *state) plan.Decision {
	chosen := choice{state: s}
	for _, step := range machineSteps {
		if step.stopIf != nil && step.stopIf(s) {
			break
		}
		decision := step.decide(s)
		if chosen.add(decision) || step.final && decision != nil {
			break
		}
	}
	if decision := chosen.decision(); decision != nil {
		return *decision
	}
	return plan.Converge("AllMachinesThere")
}

// choice picks one of several decisions: the first that acts; else the first that would repeat the action that failed last,
// so that a lasting failure delays no other action; else the first that is blocked; else the first that waits.
type choice struct {
	state                *state
	acts, retries, waits *plan.Decision
	recheck              time.Time
}

// add reports whether the choice is made and needs no more decisions. It ignores nil.
func (c *choice) add(decision *plan.Decision) bool {
	switch {
	case decision == nil:
	case len(decision.Actions) > 0 && !retriesLastFailure(c.state, *decision):
		c.acts = decision
		return true
	case len(decision.Actions) > 0:
		if c.retries == nil {
			c.retries = decision
		}
	default:
		c.recheck = plan.Earliest(c.recheck, decision.Recheck)
		if c.waits == nil || c.waits.Outcome.Kind == plan.Waiting && decision.Outcome.Kind == plan.Blocked {
			c.waits = decision
		}
	}
	return false
}

// decision returns the one that was picked; nil when there was none.
func (c *choice) decision() *plan.Decision {
	switch {
	case c.acts != nil:
		return c.acts
	case c.retries != nil:
		return c.retries
	case c.waits != nil:
		return new(c.waits.RecheckAt(c.recheck))
	default:
		return nil
	}
}

func choose(s *state, decisions []plan.Decision) *plan.Decision {
	chosen := choice{state: s}
	for i := range decisions {
		if chosen.add(&decisions[i]) {
			break
		}
	}
	return chosen.decision()
}

// retriesLastFailure reports whether a decision would repeat the action that failed last.
func retriesLastFailure(s *state, decision plan.Decision) bool {
	return slices.ContainsFunc(decision.Actions, s.LastFailure.Of)
}

// failedActionLast moves the action that failed last, and the actions before it, behind the others. The first failure ends a
// plan, so the actions behind it would never be tried. They must not depend on each other.
func failedActionLast(s *state, actions []plan.Action) []plan.Action {
	at := slices.IndexFunc(actions, s.LastFailure.Of)
	return slices.Concat(actions[at+1:], actions[:at+1])
}
