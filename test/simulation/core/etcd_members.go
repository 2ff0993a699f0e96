// SPDX-License-Identifier: Apache-2.0

package core

import (
	"time"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/etcd"
)

// Member is an etcd member with the instance on which it runs.
type Member struct {
	etcdmodel.Member
	Instance *Instance
}

// activeSince returns when the member was added or last started, or its instance restarted.
func (m Member) activeSince() time.Time {
	if m.Instance.RestartedAt.After(m.Since) {
		return m.Instance.RestartedAt
	}
	return m.Since
}

func (c *WorkloadCluster) Members() []Member {
	members := make([]Member, len(c.Etcd.Members))
	for i, m := range c.Etcd.Members {
		members[i] = Member{m, c.MemberInstances[m.ID]}
	}
	return members
}

func (c *WorkloadCluster) MemberOn(i *Instance) (found Member, exists bool) {
	for _, m := range c.Members() {
		if m.Instance == i {
			return m, true
		}
	}
	return Member{}, false
}

func (c *WorkloadCluster) hasVoter(i *Instance) bool {
	m, exists := c.MemberOn(i)
	return exists && !m.Learner
}

// ChangeEtcd changes the membership and reacts to a change of the leader.
func (c *WorkloadCluster) ChangeEtcd(change func() error) error {
	before := c.Etcd.Leader
	if err := change(); err != nil {
		return err
	}
	if c.Etcd.Leader != before {
		c.LeaderSince = c.Sim.Now
	}
	if before != 0 && c.Etcd.Leader == 0 {
		c.Sim.Logf("etcd has lost its quorum")
	}
	c.scheduleProbe()
	return nil
}

// addMember adds a member. The first one starts at once, the others are learners that startMember starts.
func (c *WorkloadCluster) addMember(i *Instance) error {
	return c.ChangeEtcd(func() error {
		first := len(c.Etcd.Members) == 0
		id, err := c.Etcd.Add("https://"+i.Name+":2380", !first, c.Sim.Now)
		if err != nil {
			return err
		}
		c.counter++
		c.MemberInstances[id] = i
		if first {
			c.Etcd.Start(id, i.Name, c.Sim.Now)
		}
		return nil
	})
}

// startMember starts an added member. Once it has caught up, it is promoted and its kubelet registers.
func (c *WorkloadCluster) startMember(i *Instance) {
	m, exists := c.MemberOn(i)
	if !exists || !i.Running {
		return
	}
	c.Etcd.Start(m.ID, i.Name, c.Sim.Now)
	c.Sim.After(c.Sim.RandomDuration(time.Second, 4*time.Second), func() { c.promote(i, c.Sim.Now.Add(joinTimeout)) })
}

func (c *WorkloadCluster) promote(i *Instance, until time.Time) {
	sim := c.Sim
	m, exists := c.MemberOn(i)
	if !exists || !i.Running || !m.Learner {
		return
	}
	if c.learnersStall || c.ChangeEtcd(func() error { return c.Etcd.Promote(m.ID) }) != nil {
		if sim.Now.Before(until) {
			sim.After(2*time.Second, func() { c.promote(i, until) })
		}
		return
	}
	sim.Logf("%s: its etcd member is promoted", i.Name)
	c.RegisterNode(i)
}

// EtcdView returns the answers of the members on the given Nodes.
func (c *WorkloadCluster) EtcdView(nodes []string) etcd.View {
	view := etcd.View{Statuses: map[string]etcd.MemberStatus{}}
	for _, m := range c.Etcd.Members {
		view.Members = append(view.Members, etcd.Member{ID: m.ID, Name: m.Name, PeerURLs: []string{m.PeerURL}, Learner: m.Learner})
	}
	for _, node := range nodes {
		view.Statuses[node] = etcd.MemberStatus{Err: "no member answers on Node " + node}
		if m, _ := c.Etcd.FindByName(node); m.Running {
			view.Statuses[node] = etcd.MemberStatus{ID: m.ID, Leader: c.Etcd.Leader, Learner: m.Learner, Version: "3.6.0", RaftIndex: 1, RaftAppliedIndex: 1}
			if data := c.Sim.Hooks.EtcdData; data != nil {
				view.Statuses[node] = data.WithSize(view.Statuses[node])
			}
		}
	}
	return view
}
