// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Member is an entry in the member list. A listed member may never have started.
type Member struct {
	ID uint64
	// Name is the name of the host, which the member reports when it first starts; empty until then.
	Name string
	// PeerURLs are the addresses at which the other members reach it.
	PeerURLs []string
	// Learner members replicate the data and have no vote.
	Learner bool
	// Alarms are the raised alarms of the member, such as NOSPACE and CORRUPT.
	Alarms []string
}

// Started reports whether the member has run, and so has a name.
func (m Member) Started() bool { return m.Name != "" }

func (m Member) String() string {
	if m.Started() {
		return fmt.Sprintf("%s (%x)", m.Name, m.ID)
	}
	return fmt.Sprintf("%x at %v (never started)", m.ID, m.PeerURLs)
}

// MemberStatus is the answer of the member on one Node to a status request.
type MemberStatus struct {
	// Err explains why the member did not answer; the other fields are then empty.
	Err string
	ID  uint64
	// Leader is the ID of its leader; 0 when it has none.
	Leader  uint64
	Learner bool
	// Version is the version of etcd, such as 3.6.0.
	Version string
	// RaftIndex and RaftAppliedIndex are the committed and the applied index.
	RaftIndex, RaftAppliedIndex uint64
	// Revision is the revision of the keys, which grows with each write.
	Revision int64
	// Size is the size of the database file in bytes, and SizeInUse the part that a defragmentation keeps.
	Size, SizeInUse int64
	// Quota is the Size at which the member raises NOSPACE: 0 when it reports none, negative without a limit.
	Quota int64
	// Problems are the errors that the member reports about itself.
	Problems []string
}

// View is one observation of an etcd cluster.
type View struct {
	// Members is the list from a member with a leader, by a linearizable read.
	Members []Member
	// Statuses are the answers by name of the Node.
	Statuses map[string]MemberStatus
	// StrayAlarms are the alarms of members that were removed. They still stop the whole cluster.
	StrayAlarms []string
}

// Voters returns the members with a vote, whether they run or not.
func (v View) Voters() []Member {
	return slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return m.Learner })
}

// Learners returns the members without a vote.
func (v View) Learners() []Member {
	return slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return !m.Learner })
}

// MemberOnNode finds the member that answered on a Node. Without an answer it is the member with the
// name of the Node; if there are several, the one at one of the addresses. Names are less certain than
// answers, because a host may be renamed after its member started, and another host may reuse the name.
// Members that have not started have no name and are not found.
func (v View) MemberOnNode(node string, addresses ...string) (Member, bool) {
	if answer := v.Statuses[node]; answer.Err == "" && answer.ID != 0 {
		if member, listed := v.MemberByID(answer.ID); listed && member.Started() {
			return member, true
		}
	}
	best := Member{}
	for _, member := range v.Members {
		namedAfterNode := member.Started() && member.Name == node && v.NodeOf(member) == node
		if !namedAfterNode {
			continue
		}
		if !best.Started() || !best.HasPeerAddress(addresses...) && member.HasPeerAddress(addresses...) {
			best = member
		}
	}
	return best, best.Started()
}

// NodeOf returns the Node on which a member answered, or else the Node of its name.
func (v View) NodeOf(member Member) string {
	if answer := v.Statuses[member.Name]; answer.ID == member.ID {
		return member.Name
	}
	found := ""
	for node, answer := range v.Statuses {
		if answer.Err == "" && answer.ID == member.ID && (found == "" || node < found) {
			found = node
		}
	}
	return cmp.Or(found, member.Name)
}

// UnstartedMember finds the member that a joining host has added for one of its addresses and not
// started yet.
func (v View) UnstartedMember(addresses ...string) (Member, bool) {
	for _, member := range v.Members {
		if !member.Started() && member.HasPeerAddress(addresses...) {
			return member, true
		}
	}
	return Member{}, false
}

// HasPeerAddress reports whether a peer URL of the member has one of the addresses.
func (m Member) HasPeerAddress(addresses ...string) bool {
	return slices.ContainsFunc(m.PeerURLs, func(peer string) bool {
		parsed, err := url.Parse(peer)
		return err == nil && slices.Contains(addresses, parsed.Hostname())
	})
}

// MemberByID finds a listed member.
func (v View) MemberByID(id uint64) (Member, bool) {
	for _, member := range v.Members {
		if member.ID == id {
			return member, true
		}
	}
	return Member{}, false
}

// Leader returns the member that most of the answers name as their leader; false when no answer names a
// listed member.
func (v View) Leader() (Member, bool) {
	votes := map[uint64]int{}
	for _, answer := range v.Statuses {
		if answer.Err == "" && answer.Leader != 0 {
			votes[answer.Leader]++
		}
	}
	best := Member{}
	for _, member := range v.Members {
		if votes[member.ID] > votes[best.ID] {
			best = member
		}
	}
	return best, votes[best.ID] > 0
}

// Problem explains why a member is unhealthy; empty for one that answers, has a leader and a vote, and
// reports no alarm or error.
func (v View) Problem(member Member) string {
	switch {
	case !member.Started():
		return "the member has never started"
	case len(member.Alarms) > 0:
		return fmt.Sprintf("alarm %v is raised", member.Alarms)
	}
	answer, asked := v.Statuses[v.NodeOf(member)]
	switch {
	case !asked:
		return "the member was not asked, because no host is known for it"
	case answer.Err != "":
		return answer.Err
	case answer.ID != member.ID:
		return fmt.Sprintf("the member that answers has ID %x instead of %x", answer.ID, member.ID)
	case answer.Leader == 0:
		return "the member has no leader"
	case len(answer.Problems) > 0:
		return fmt.Sprintf("the member reports %v", answer.Problems)
	case member.Learner:
		return "the member is still a learner"
	}
	return ""
}

// HealthyVoters returns the voters without a problem.
func (v View) HealthyVoters() []Member {
	return slices.DeleteFunc(v.Voters(), func(m Member) bool { return v.Problem(m) != "" })
}

// Quorum returns the number of voters that have to agree.
func Quorum(voters int) int { return voters/2 + 1 }

// Without counts the voters and the healthy voters after the removal of some members. A voter that
// never started counts as unhealthy.
func (v View) Without(ids ...uint64) Projection {
	rest := View{Statuses: v.Statuses, Members: slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return slices.Contains(ids, m.ID) })}
	return Projection{Voters: len(rest.Voters()), Healthy: len(rest.HealthyVoters())}
}

// AddMemberRefusal explains why etcd would refuse a new member, even a learner; empty when it would accept
// one.
//
// Source: mayAddMember in go.etcd.io/etcd/server/v3, with strict-reconfig-check, which is the default.
// Up to version 3.6, etcd refuses while one voter is disconnected. From 3.7 on, the connected voters
// have to be a majority of all voters and the new one.
func (v View) AddMemberRefusal() string {
	now := v.Without()
	if now.Healthy == now.Voters {
		return ""
	}
	if !v.allAtLeast(3, 7) {
		return fmt.Sprintf("etcd accepts no new member while a voter is down (%s)", now)
	}
	if grown := (Projection{Voters: now.Voters + 1, Healthy: now.Healthy}); !grown.HasQuorum() {
		return fmt.Sprintf("etcd accepts no new member that could cost its quorum (%s)", grown)
	}
	return ""
}

// allAtLeast reports whether all members that answered run a version of etcd or a later one. Any of them
// may handle the request.
func (v View) allAtLeast(major, minor int) bool {
	known := false
	for _, answer := range v.Statuses {
		if answer.Err != "" {
			continue
		}
		numbers := strings.SplitN(answer.Version, ".", 3)
		if len(numbers) < 2 {
			return false
		}
		first, err := strconv.Atoi(numbers[0])
		second, bad := strconv.Atoi(numbers[1])
		older := first < major || first == major && second < minor
		if err != nil || bad != nil || older {
			return false
		}
		known = true
	}
	return known
}

// WithUnhealthyVoter counts the voters as if a joining member got its vote and then lost its host.
func (v View) WithUnhealthyVoter() Projection {
	grown := v.Without()
	grown.Voters++
	return grown
}

// Projection counts the voters of a changed membership.
type Projection struct {
	Voters, Healthy int
}

// HasQuorum reports whether the healthy voters are a majority.
func (p Projection) HasQuorum() bool { return p.Voters > 0 && p.Healthy >= Quorum(p.Voters) }

func (p Projection) String() string {
	return fmt.Sprintf("%d of %d voters healthy, %d needed", p.Healthy, p.Voters, Quorum(p.Voters))
}
