// SPDX-License-Identifier: Apache-2.0

package etcdcare

import (
	"fmt"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// memberPause is the time between two attempts on one member, whatever their result, and fullMemberPause the same under NOSPACE.
	memberPause     = time.Hour
	fullMemberPause = 5 * time.Minute
	// stepPause lets the API server beside a member become ready again before the next member stops answering, and lets the request of
	// a killed process arrive. It also separates compactions, and attempts to clear the alarm.
	stepPause = time.Minute
	// busyLimit is the time after which a member that has not answered since its defragmentation counts as failed.
	busyLimit = 10 * time.Minute
	// maxUnapplied is the number of committed entries above which a member is still catching up.
	maxUnapplied = 1000
)

// State is the input of the decisions.
type State struct {
	Now    time.Time
	View   etcd.View
	Record Record
	// ConfiguredQuota is the flag quota-backend-bytes; 0 when it is not set.
	ConfiguredQuota int64
}

// Step is an operation, or the reason why there is none. The zero Step means that nothing is needed.
type Step struct {
	Operation plan.Operation
	// Before and After are the records to store around the operation. Before may be nil.
	Before, After *Record
	Reason        string
	// NotBefore is the end of a pause.
	NotBefore time.Time
	// Blocked is true when only a person can continue.
	Blocked bool
}

// Busy returns the member whose defragmentation may have outlived its request.
func (s State) Busy() (etcd.Member, bool) {
	if last, unknown := s.Record.latest(), s.Record.Problem != nil; unknown || !last.Done && s.within(last.Started, busyLimit) {
		for _, member := range s.View.Members {
			if (unknown || hexID(member) == last.Member) && s.status(member).ID != member.ID {
				return member, true
			}
		}
	}
	return etcd.Member{}, false
}

// Needed reports whether Next may return a step.
func (s State) Needed() bool {
	_, known := Fullest(s.View, s.ConfiguredQuota)
	return known && (Raised(s.View, NoSpace) || slices.ContainsFunc(s.View.Members, s.fragmented))
}

// Next returns the next step. The caller decides whether the Machines allow it.
func (s State) Next(scope Scope) Step {
	if !s.Needed() {
		return Step{}
	}
	if member, busy := s.Busy(); busy {
		return Step{Reason: fmt.Sprintf("member %s has not answered since its defragmentation began", member)}
	}
	if reason := obstacle(s.View); reason != "" {
		return Step{Reason: reason, Blocked: Raised(s.View, Corrupt)}
	}
	if Raised(s.View, NoSpace) {
		return s.makeRoom(scope)
	}
	return s.defragment(scope, s.fragmented, memberPause)
}

// obstacle explains why no member may be defragmented. Under NOSPACE a failed member is no obstacle: no write can be lost to a missing
// quorum, and the member cannot be replaced before the alarm is cleared.
func obstacle(view etcd.View) string {
	if Raised(view, Corrupt) {
		return "the alarm CORRUPT is raised, so no database is changed: replace the corrupt member or restore a snapshot"
	}
	if _, led := view.Leader(); !led {
		return "no member leads"
	}
	if Raised(view, NoSpace) {
		return ""
	}
	for _, member := range view.Members {
		if problem := view.Problem(member); problem != "" {
			return fmt.Sprintf("member %s: %s", member, problem)
		}
		if status := view.Statuses[view.NodeOf(member)]; status.RaftIndex > status.RaftAppliedIndex+maxUnapplied {
			return fmt.Sprintf("member %s is catching up", member)
		}
	}
	return ""
}

// makeRoom compacts, defragments, and clears NOSPACE. It comes to an end, because only deletions change the revision under the alarm.
func (s State) makeRoom(scope Scope) Step {
	after, revision := s.Record, int64(0)
	for _, member := range s.View.Members {
		revision = max(revision, s.status(member).Revision)
	}
	full := func(member etcd.Member) bool { return s.space(member).Percent() >= RoomPercent }
	if !slices.ContainsFunc(s.View.Voters(), full) {
		if s.within(s.Record.Cleared, stepPause) {
			return Step{Reason: "the alarm returned right after it was cleared", NotBefore: s.Record.Cleared.Add(stepPause)}
		}
		after.Cleared = s.stamp()
		return Step{Operation: ClearNoSpace{scope}, After: &after, Reason: "the members have room again"}
	}
	// A long compaction outlasts its pause, and expiring Events change the revision. Compactions alone would then follow each other.
	unused := s.Record.Compacted.After(s.Record.latest().Started) && s.within(s.Record.Compacted, busyLimit)
	if revision != s.Record.Revision && !unused && !s.within(s.Record.Compacted, stepPause) {
		after.Revision, after.Compacted = revision, s.stamp()
		return Step{Operation: Compact{scope, revision}, After: &after, Reason: "the API server cannot compact a full database"}
	}
	// The size in use lags behind a compaction until later writes, so each compaction is followed by one attempt regardless of it.
	step := s.defragment(scope, func(member etcd.Member) bool {
		last := s.Record.attempt(member)
		return full(member) && (!last.Done || last.Started.Before(s.Record.Compacted) || s.fragmented(member))
	}, fullMemberPause)
	switch {
	case step.Reason != "":
		return step
	case revision != s.Record.Revision:
		return Step{Reason: "deleted objects wait for the next compaction"}
	}
	return Step{Blocked: true, Reason: fmt.Sprintf("its data fills over %d%% of the quota after compaction and defragmentation: "+
		"delete objects in the workload cluster, such as Events, ConfigMaps or Secrets, and the alarm is cleared", RoomPercent)}
}

// defragment chooses among the voters that need it; learners refuse the request. The leader waits for all others, also after their
// failure, whose cause it may share.
func (s State) defragment(scope Scope, needs func(etcd.Member) bool, pause time.Duration) Step {
	leader, _ := s.View.Leader()
	due := slices.DeleteFunc(s.View.Voters(), func(member etcd.Member) bool { return !needs(member) })
	if len(due) == 0 {
		return Step{}
	}
	if len(due) > 1 {
		due = slices.DeleteFunc(due, func(member etcd.Member) bool { return member.ID == leader.ID })
	}
	member := slices.MinFunc(due, func(a, b etcd.Member) int { return s.Record.attempt(a).Started.Compare(s.Record.attempt(b).Started) })
	if last := s.Record.attempt(member); s.within(last.Started, pause) {
		reason := fmt.Sprintf("member %s was defragmented recently, so its next defragmentation has to wait", member)
		if !last.Done {
			reason = fmt.Sprintf("the defragmentation of member %s did not finish and will be repeated; its disk needs room for a copy of the data", member)
		}
		return Step{Reason: reason, NotBefore: last.Started.Add(pause)}
	}
	if last := s.Record.latest(); s.within(last.Started, stepPause) && !(last.Done && Raised(s.View, NoSpace)) {
		return Step{Reason: fmt.Sprintf("member %s is defragmented next", member), NotBefore: last.Started.Add(stepPause)}
	}
	return Step{
		Operation: Defragment{Scope: scope, Member: member, Leads: member.ID == leader.ID},
		Before:    s.Record.with(Attempt{Member: hexID(member), Started: s.stamp()}, s.View.Members),
		After:     s.Record.with(Attempt{Member: hexID(member), Started: s.stamp(), Done: true}, s.View.Members),
		Reason:    fmt.Sprintf("%d of its %d MiB are in use", s.space(member).InUse>>20, s.space(member).Size>>20),
	}
}

// status is empty for a member that did not answer, also when another one answered on its Node.
func (s State) status(member etcd.Member) etcd.MemberStatus {
	if status := s.View.Statuses[s.View.NodeOf(member)]; status.ID == member.ID {
		return status
	}
	return etcd.MemberStatus{}
}

func (s State) space(member etcd.Member) Space { return spaceOf(s.status(member), s.ConfiguredQuota) }

func (s State) fragmented(member etcd.Member) bool { return s.space(member).fragmented() }

func (s State) stamp() time.Time { return s.Now.UTC().Truncate(time.Millisecond) }

// within also counts forwards, so that a time from a wrong clock delays nothing for long.
func (s State) within(since time.Time, pause time.Duration) bool {
	return s.Now.Sub(since).Abs() < pause
}
