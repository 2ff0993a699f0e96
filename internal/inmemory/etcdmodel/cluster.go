// SPDX-License-Identifier: Apache-2.0

package etcdmodel

import (
	"encoding/binary"
	"hash/fnv"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// HealthInterval is how long voting members must have been connected before a real etcd
// changes its membership.
const HealthInterval = 5 * time.Second

// maxLearners is etcd's default for --max-learners.
const maxLearners = 1

// Cluster is the state that the members of one etcd cluster have agreed on. The zero value has
// no members. The errors are a server's; rpctypes.Error converts them for clients.
type Cluster struct {
	// HealthInterval is 0 where time does not matter.
	HealthInterval time.Duration
	// Members are in the order in which they were added.
	Members []Member
	// Leader is the ID of the leader; 0 without a quorum.
	Leader uint64
	// Term counts elections, Index membership changes.
	Term, Index uint64
	// added counts all members that there ever were, so that no ID is used twice.
	added uint64
}

// Member is an entry of the member list.
type Member struct {
	ID      uint64
	PeerURL string
	// Name is empty until the member starts for the first time.
	Name    string
	Learner bool
	Running bool
	// Since is when the member was added or last started.
	Since time.Time
}

// Started reports whether the member has ever started.
func (m Member) Started() bool { return m.Name != "" }

// Quorum is how many of the voting members must run.
func Quorum(voters int) int { return voters/2 + 1 }

// Find returns the member with an ID.
func (c *Cluster) Find(id uint64) (Member, bool) {
	return c.first(func(m Member) bool { return m.ID == id })
}

// FindByName returns the member that has started under a name.
func (c *Cluster) FindByName(name string) (Member, bool) {
	return c.first(func(m Member) bool { return m.Name == name && name != "" })
}

func (c *Cluster) first(matches func(Member) bool) (Member, bool) {
	if i := slices.IndexFunc(c.Members, matches); i >= 0 {
		return c.Members[i], true
	}
	return Member{}, false
}

// Voters returns the members that vote.
func (c *Cluster) Voters() []Member {
	return slices.DeleteFunc(slices.Clone(c.Members), func(m Member) bool { return m.Learner })
}

// HasQuorum reports whether enough voting members run. Otherwise etcd serves neither reads nor writes.
func (c *Cluster) HasQuorum() bool {
	voters := c.Voters()
	return len(voters) > 0 && count(voters, running) >= Quorum(len(voters))
}

func running(m Member) bool { return m.Running }

func count(members []Member, matches func(Member) bool) int {
	matching := 0
	for _, m := range members {
		if matches(m) {
			matching++
		}
	}
	return matching
}

// Restore replaces the membership by an earlier or an observed one. Members without an ID get one.
// The leader stays if it can.
func (c *Cluster) Restore(members []Member) {
	c.Members = slices.Clone(members)
	for i := range c.Members {
		if c.Members[i].ID == 0 {
			c.Members[i].ID = c.newID(c.Members[i].PeerURL)
		}
	}
	c.elect()
}

// Clone returns an independent copy.
func (c *Cluster) Clone() Cluster {
	clone := *c
	clone.Members = slices.Clone(c.Members)
	return clone
}

// Add adds a member that has not started yet, and returns its ID.
func (c *Cluster) Add(peerURL string, learner bool, now time.Time) (uint64, error) {
	if len(c.Members) > 0 {
		if err := c.checkAdd(peerURL, learner, now); err != nil {
			return 0, err
		}
	}
	c.Index++
	added := Member{ID: c.newID(peerURL), PeerURL: peerURL, Learner: learner, Since: now}
	c.Members = append(c.Members, added)
	return added.ID, nil
}

func (c *Cluster) checkAdd(peerURL string, learner bool, now time.Time) error {
	voters := c.Voters()
	switch {
	case !c.HasQuorum():
		return rpctypes.ErrGRPCNoLeader
	case c.connected(voters, now) < len(voters):
		return rpctypes.ErrGRPCUnhealthy
	case slices.ContainsFunc(c.Members, func(m Member) bool { return m.PeerURL == peerURL }):
		return rpctypes.ErrGRPCPeerURLExist
	case learner && count(c.Members, func(m Member) bool { return m.Learner }) >= maxLearners:
		return rpctypes.ErrGRPCTooManyLearners
	}
	return nil
}

// connected counts the members that have run for the health interval. Without an interval, a concurrent caller may
// have an earlier time than the start of a member.
func (c *Cluster) connected(members []Member, now time.Time) int {
	return count(members, func(m Member) bool {
		return m.Running && (c.HealthInterval == 0 || now.Sub(m.Since) >= c.HealthInterval)
	})
}

// newID returns another ID each time that a host joins.
func (c *Cluster) newID(peerURL string) uint64 {
	c.added++
	hash := fnv.New64a()
	_, _ = hash.Write(binary.BigEndian.AppendUint64([]byte(peerURL), c.added))
	return hash.Sum64()
}

// Start starts a member, or starts it again.
func (c *Cluster) Start(id uint64, name string, now time.Time) {
	c.change(id, func(m *Member) { m.Name, m.Running, m.Since = name, true, now })
}

// Stop stops a member, which stays in the member list.
func (c *Cluster) Stop(id uint64) {
	c.change(id, func(m *Member) { m.Running = false })
}

func (c *Cluster) change(id uint64, change func(*Member)) {
	for i := range c.Members {
		if c.Members[i].ID == id {
			change(&c.Members[i])
		}
	}
	c.elect()
}

// elect keeps a leader that runs and votes. Otherwise the first such member leads.
func (c *Cluster) elect() {
	if !c.HasQuorum() {
		c.Leader = 0
		return
	}
	candidates := slices.DeleteFunc(c.Voters(), func(m Member) bool { return !m.Running })
	if !slices.ContainsFunc(candidates, func(m Member) bool { return m.ID == c.Leader }) {
		c.Leader = candidates[0].ID
		c.Term++
	}
}

// Promote makes a learner a voting member. Learners that run have caught up.
func (c *Cluster) Promote(id uint64) error {
	member, exists := c.Find(id)
	switch {
	case !c.HasQuorum():
		return rpctypes.ErrGRPCNoLeader
	case !exists:
		return rpctypes.ErrGRPCMemberNotFound
	case !member.Learner:
		return rpctypes.ErrGRPCMemberNotLearner
	case !member.Running:
		return rpctypes.ErrGRPCLearnerNotReady
	}
	c.Index++
	c.change(id, func(m *Member) { m.Learner = false })
	return nil
}

// Remove removes a member from the list, which also stops it.
func (c *Cluster) Remove(id uint64, now time.Time) error {
	member, exists := c.Find(id)
	if !c.HasQuorum() {
		return rpctypes.ErrGRPCNoLeader
	}
	if !exists {
		return rpctypes.ErrGRPCMemberNotFound
	}
	if err := c.checkRemove(member, now); err != nil {
		return err
	}
	c.Index++
	c.Members = slices.DeleteFunc(c.Members, func(m Member) bool { return m.ID == id })
	c.elect()
	return nil
}

func (c *Cluster) checkRemove(member Member, now time.Time) error {
	if member.Learner {
		return nil
	}
	others := slices.DeleteFunc(c.Voters(), func(m Member) bool { return m.ID == member.ID })
	if count(others, Member.Started) < Quorum(len(others)) {
		return rpctypes.ErrGRPCMemberNotEnoughStarted
	}
	// A member that is down does not count towards the quorum, so its removal costs nothing.
	if member.Running && c.connected(c.Voters(), now)-1 < Quorum(len(others)) {
		return rpctypes.ErrGRPCUnhealthy
	}
	return nil
}

// MoveLeader transfers the leadership to another voting member.
func (c *Cluster) MoveLeader(to uint64) error {
	member, exists := c.Find(to)
	if !exists || member.Learner || !member.Running {
		return rpctypes.ErrGRPCBadLeaderTransferee
	}
	if c.Leader != to {
		c.Leader = to
		c.Term++
	}
	return nil
}
