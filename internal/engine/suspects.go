// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"time"

	"github.com/go-logr/logr"
)

// An object that was being reconciled at a crash is a suspect. That proves little: so were others, and the process may have
// been killed for any reason. Suspects therefore take turns in the next process, and further crashes add to their blame.
const (
	// blameLimit sets an object aside.
	blameLimit = 20
	// blamePlanning is for the only plan at a crash. Plans are short, so a kill hardly ever hits the same one twice.
	blamePlanning = 10
	// blameOverlapping is for the only plan while other suspects are in their first reconcile.
	blameOverlapping = 7
	// blameTrial is for the only suspect in its first reconcile, which may just be waiting for a slow system.
	blameTrial = 4
	// blameLater is for later reconciles.
	blameLater = 1

	// firstTurn is the time for which other suspects wait for a first reconcile. Each crash of either without a completed
	// reconcile multiplies it by ten, up to longestTurn. A plan gets at least planningTurn.
	firstTurn, planningTurn, longestTurn = 200 * time.Millisecond, 30 * time.Second, 200 * time.Second
	// probation is the time after which a process that runs clears its suspects.
	probation = 10 * time.Minute
	// suspicionExpiry forgets suspects that no process has reconciled, because they are gone or belong to another one.
	suspicionExpiry = 24 * time.Hour
)

type suspicion struct {
	// Crashed is the time of the start after its last crash. Unfinished counts the crashes since a reconcile ended.
	Crashed           time.Time
	Unfinished, Blame int
	// Version identifies the object and the program in the last reconcile.
	Version string
	// Survived is true when a reconcile has ended in this process; InPlan if a plan was blamed.
	Survived, InPlan bool
}

func (s *suspicion) isSetAside() bool { return s != nil && s.Blame >= blameLimit }

// suspectsAfter returns the suspects of a new process from the entries of the last one.
func suspectsAfter(entries []*crashEntry, now time.Time, log logr.Logger) []*crashEntry {
	assignBlame(entries, now)
	var suspects []*crashEntry
	for _, entry := range entries {
		s := entry.Suspect
		switch {
		case entry.Phase != phaseIdle:
			if s == nil {
				s = &suspicion{}
			}
			s.Crashed = now
			s.Unfinished++
			log.Info("the last process ended abruptly during a reconcile", "controller", entry.Controller, "object", Key{Namespace: entry.Namespace, Name: entry.Name}.String())
		case s.isSetAside():
		case s == nil, s.Survived, now.Sub(s.Crashed) > suspicionExpiry:
			continue
		}
		s.Survived = false
		suspects = append(suspects, &crashEntry{reconcileID: entry.reconcileID, Suspect: s})
	}
	return suspects
}

func assignBlame(entries []*crashEntry, now time.Time) {
	var planning, trials, later []*crashEntry
	for _, entry := range entries {
		if entry.Phase == phasePlanning {
			planning = append(planning, entry)
		}
		switch {
		case entry.Phase == phaseIdle || entry.Suspect == nil:
		case entry.Suspect.Survived:
			later = append(later, entry)
		default:
			trials = append(trials, entry)
		}
	}
	blamed, blame := trials, blameTrial
	if len(trials) == 0 {
		blamed, blame = later, blameLater
	}
	for _, entry := range blamed {
		s := entry.Suspect
		switch isPlanning := entry.Phase == phasePlanning; {
		case isPlanning && len(planning) == 1:
			points := blamePlanning
			if hasSetAsidePeer(entry, entries, now) {
				points = blameLimit
			} else if len(trials) > 1 {
				points = blameOverlapping
			}
			s.Blame, s.InPlan = s.Blame+points, true
		case len(trials) > 1: // their turns get longer
		case isPlanning || len(planning) == 0:
			s.Blame += blame
		}
	}
}

// hasSetAsidePeer reports whether plans of the same controller and namespace crash. One mistake in a class affects all its
// Clusters, and each would cost several crashes.
func hasSetAsidePeer(entry *crashEntry, entries []*crashEntry, now time.Time) bool {
	return slices.ContainsFunc(entries, func(other *crashEntry) bool {
		return other.Controller == entry.Controller && other.Namespace == entry.Namespace &&
			other.Suspect.isSetAside() && other.Suspect.InPlan && now.Sub(other.Suspect.Crashed) < time.Hour
	})
}

// verdict is the answer to a reconcile that wants to begin.
type verdict int

const (
	mayRun verdict = iota
	waitsForTurn
	isSetAside
)

// isSuspect reports whether begin needs the version of an object.
func (c *CrashRecord) isSuspect(id reconcileID) bool {
	if !c.afterCrash {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[id] != nil
}

// begin records a reconcile if it may run. The caller must then call end.
func (c *CrashRecord) begin(id reconcileID, version string) verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry := c.entries[id]
	if entry == nil {
		entry = &crashEntry{reconcileID: id}
		c.add(entry)
	}
	if s := entry.Suspect; s != nil {
		if s.isSetAside() {
			if s.Version == version {
				return isSetAside
			}
			s.Blame = blameLimit - blamePlanning
		}
		if !s.Survived {
			if c.mustWait(s) {
				return waitsForTurn
			}
			c.trials[id], entry.began = entry, c.now()
		}
		s.Version = version
	}
	entry.Phase = phaseWorking
	c.write(entry)
	return mayRun
}

// mustWait reports whether another suspect has its turn.
func (c *CrashRecord) mustWait(s *suspicion) bool {
	for _, trial := range c.trials {
		turn := firstTurn
		for range max(trial.Suspect.Unfinished, s.Unfinished) - 1 {
			turn = min(10*turn, longestTurn)
		}
		if trial.Phase == phasePlanning {
			turn = max(turn, planningTurn)
		}
		if c.now().Sub(trial.began) < turn {
			return true
		}
	}
	return false
}

// enter records the phase of a reconcile. The record may be nil.
func (c *CrashRecord) enter(id reconcileID, next phase) {
	if c == nil || !c.afterCrash {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry := c.entries[id]; entry != nil {
		entry.Phase = next
		c.write(entry)
	}
}

// end records that the process has survived a reconcile. A suspect remains one for a while, because its first reconcile
// often only waits for a connection.
func (c *CrashRecord) end(id reconcileID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry := c.entries[id]
	delete(c.trials, id)
	if entry.Suspect == nil || c.now().Sub(c.opened) > probation {
		c.remove(entry)
		return
	}
	entry.Phase, entry.Suspect.Survived, entry.Suspect.Unfinished = phaseIdle, true, 0
	c.write(entry)
}
