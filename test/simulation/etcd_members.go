// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/etcd"
)

// member is an etcd member with the instance on which it runs.
type member struct {
	etcdmodel.Member
	instance *instance
}

// activeSince returns when the member was added or last started, or its instance restarted.
func (m member) activeSince() time.Time {
	if m.instance.restartedAt.After(m.Since) {
		return m.instance.restartedAt
	}
	return m.Since
}

func (c *workloadCluster) members() []member {
	members := make([]member, len(c.etcd.Members))
	for i, m := range c.etcd.Members {
		members[i] = member{m, c.memberInstances[m.ID]}
	}
	return members
}

func (c *workloadCluster) memberOn(i *instance) (found member, exists bool) {
	for _, m := range c.members() {
		if m.instance == i {
			return m, true
		}
	}
	return member{}, false
}

func (c *workloadCluster) hasVoter(i *instance) bool {
	m, exists := c.memberOn(i)
	return exists && !m.Learner
}

// changeEtcd changes the membership and reacts to a change of the leader.
func (c *workloadCluster) changeEtcd(change func() error) error {
	before := c.etcd.Leader
	if err := change(); err != nil {
		return err
	}
	if c.etcd.Leader != before {
		c.leaderSince = c.sim.now
	}
	if before != 0 && c.etcd.Leader == 0 {
		c.sim.logf("etcd has lost its quorum")
	}
	c.scheduleProbe()
	return nil
}

// addMember adds a member. The first one starts at once, the others are learners that startMember starts.
func (c *workloadCluster) addMember(i *instance) error {
	return c.changeEtcd(func() error {
		first := len(c.etcd.Members) == 0
		id, err := c.etcd.Add("https://"+i.name+":2380", !first, c.sim.now)
		if err != nil {
			return err
		}
		c.counter++
		c.memberInstances[id] = i
		if first {
			c.etcd.Start(id, i.name, c.sim.now)
		}
		return nil
	})
}

// startMember starts an added member. Once it has caught up, it is promoted and its kubelet registers.
func (c *workloadCluster) startMember(i *instance) {
	m, exists := c.memberOn(i)
	if !exists || !i.running {
		return
	}
	c.etcd.Start(m.ID, i.name, c.sim.now)
	c.sim.after(c.sim.randomDuration(time.Second, 4*time.Second), func() { c.promote(i, c.sim.now.Add(joinTimeout)) })
}

func (c *workloadCluster) promote(i *instance, until time.Time) {
	sim := c.sim
	m, exists := c.memberOn(i)
	if !exists || !i.running || !m.Learner {
		return
	}
	if c.learnersStall || c.changeEtcd(func() error { return c.etcd.Promote(m.ID) }) != nil {
		if sim.now.Before(until) {
			sim.after(2*time.Second, func() { c.promote(i, until) })
		}
		return
	}
	sim.logf("%s: its etcd member is promoted", i.name)
	c.registerNode(i)
}

// etcdView returns the answers of the members on the given Nodes.
func (c *workloadCluster) etcdView(nodes []string) etcd.View {
	view := etcd.View{Statuses: map[string]etcd.MemberStatus{}}
	for _, m := range c.etcd.Members {
		view.Members = append(view.Members, etcd.Member{ID: m.ID, Name: m.Name, PeerURLs: []string{m.PeerURL}, Learner: m.Learner})
	}
	for _, node := range nodes {
		view.Statuses[node] = etcd.MemberStatus{Err: "no member answers on Node " + node}
		if m, _ := c.etcd.FindByName(node); m.Running {
			view.Statuses[node] = etcd.MemberStatus{ID: m.ID, Leader: c.etcd.Leader, Learner: m.Learner, Version: "3.6.0", RaftIndex: 1, RaftAppliedIndex: 1}
			if r := c.sim.recovery; r != nil {
				view.Statuses[node] = r.withSize(view.Statuses[node])
			}
		}
	}
	return view
}
