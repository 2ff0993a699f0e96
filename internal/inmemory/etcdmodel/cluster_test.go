// SPDX-License-Identifier: Apache-2.0

package etcdmodel

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

var startTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// newCluster returns a cluster of running voters a, b, ... that started long ago.
func newCluster(t *testing.T, names ...string) *Cluster {
	t.Helper()
	c := &Cluster{HealthInterval: HealthInterval}
	var members []Member
	for _, name := range names {
		members = append(members, Member{PeerURL: peerURL(name), Name: name, Running: true, Since: startTime.Add(-time.Hour)})
	}
	c.Restore(members)
	return c
}

func peerURL(name string) string { return "https://" + name + ":2380" }

func (c *Cluster) id(t *testing.T, name string) uint64 {
	t.Helper()
	member, exists := c.FindByName(name)
	if !exists {
		t.Fatalf("no member %s", name)
	}
	return member.ID
}

// addLearner adds a member and starts it, as kubeadm join does.
func (c *Cluster) addLearner(t *testing.T, name string, now time.Time) uint64 {
	t.Helper()
	id, err := c.Add(peerURL(name), true, now)
	if err != nil {
		t.Fatal(err)
	}
	c.Start(id, name, now)
	return id
}

func TestGrowFromOneMember(t *testing.T) {
	c, now := &Cluster{HealthInterval: HealthInterval}, startTime
	first, err := c.Add(peerURL("a"), false, now)
	if err != nil {
		t.Fatal(err)
	}
	c.Start(first, "a", now)
	if c.Leader != first {
		t.Errorf("leader is %x, want the only member %x", c.Leader, first)
	}
	for _, name := range []string{"b", "c"} {
		now = now.Add(HealthInterval)
		id := c.addLearner(t, name, now)
		if _, err := c.Add(peerURL("d"), true, now); !errors.Is(err, rpctypes.ErrGRPCTooManyLearners) {
			t.Errorf("second learner: %v", err)
		}
		if err := c.Promote(id); err != nil {
			t.Errorf("promote %s: %v", name, err)
		}
	}
	if len(c.Voters()) != 3 || c.Leader != first || c.Term != 1 {
		t.Errorf("voters %v, leader %x in term %d; want 3 voters and the first leader", c.Voters(), c.Leader, c.Term)
	}
}

func TestAddIsRefused(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(c *Cluster)
		peerURL string
		want    error
	}{
		"healthy":                  {func(*Cluster) {}, peerURL("d"), nil},
		"one voter is down":        {func(c *Cluster) { c.Stop(c.Members[1].ID) }, peerURL("d"), rpctypes.ErrGRPCUnhealthy},
		"one voter just restarted": {func(c *Cluster) { c.Start(c.Members[1].ID, "b", startTime) }, peerURL("d"), rpctypes.ErrGRPCUnhealthy},
		"no quorum":                {func(c *Cluster) { c.Stop(c.Members[1].ID); c.Stop(c.Members[2].ID) }, peerURL("d"), rpctypes.ErrGRPCNoLeader},
		"the URL is used":          {func(*Cluster) {}, peerURL("b"), rpctypes.ErrGRPCPeerURLExist},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "a", "b", "c")
			test.prepare(c)
			if _, err := c.Add(test.peerURL, true, startTime.Add(time.Second)); !errors.Is(err, test.want) {
				t.Errorf("add: %v, want %v", err, test.want)
			}
		})
	}
}

func TestRemoveKeepsQuorum(t *testing.T) {
	for name, test := range map[string]struct {
		members []string
		stopped string
		remove  string
		want    error
	}{
		"one of three":                        {members: []string{"a", "b", "c"}, remove: "a"},
		"one of two":                          {members: []string{"a", "b"}, remove: "a"},
		"the last":                            {members: []string{"a"}, remove: "a", want: rpctypes.ErrGRPCMemberNotEnoughStarted},
		"the stopped one of three":            {members: []string{"a", "b", "c"}, stopped: "b", remove: "b"},
		"a running one while another is down": {members: []string{"a", "b", "c"}, stopped: "b", remove: "c", want: rpctypes.ErrGRPCUnhealthy},
		"no quorum":                           {members: []string{"a", "b"}, stopped: "b", remove: "b", want: rpctypes.ErrGRPCNoLeader},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, test.members...)
			if test.stopped != "" {
				c.Stop(c.id(t, test.stopped))
			}
			id := c.id(t, test.remove)
			if err := c.Remove(id, startTime); !errors.Is(err, test.want) {
				t.Errorf("remove: %v, want %v", err, test.want)
			}
			if _, exists := c.Find(id); exists != (test.want != nil) {
				t.Errorf("the member exists afterwards: %t", exists)
			}
			if _, led := c.Find(c.Leader); led != c.HasQuorum() {
				t.Errorf("leader %x of %v", c.Leader, c.Members)
			}
		})
	}
}

func TestLeadership(t *testing.T) {
	c := newCluster(t, "a", "b", "c")
	a, b := c.id(t, "a"), c.id(t, "b")
	if c.Leader != a {
		t.Errorf("leader is %x, want the first member %x", c.Leader, a)
	}
	if err := c.MoveLeader(b); err != nil || c.Leader != b {
		t.Errorf("move the leadership to b: %v; leader is %x", err, c.Leader)
	}
	c.Stop(b)
	if c.Leader != a {
		t.Errorf("leader is %x after the last one stopped, want %x", c.Leader, a)
	}
	if err := c.MoveLeader(b); !errors.Is(err, rpctypes.ErrGRPCBadLeaderTransferee) {
		t.Errorf("move the leadership to a stopped member: %v", err)
	}
	c.Stop(a)
	if c.Leader != 0 || c.HasQuorum() {
		t.Errorf("leader is %x with one of three members", c.Leader)
	}
	c.Start(b, "b", startTime)
	if c.Leader != b {
		t.Errorf("leader is %x once two members run, want %x", c.Leader, b)
	}
}

func TestPromoteIsRefused(t *testing.T) {
	c := newCluster(t, "a")
	id, err := c.Add(peerURL("b"), true, startTime)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Promote(id); !errors.Is(err, rpctypes.ErrGRPCLearnerNotReady) {
		t.Errorf("promote a member that has not started: %v", err)
	}
	if err := c.Promote(c.id(t, "a")); !errors.Is(err, rpctypes.ErrGRPCMemberNotLearner) {
		t.Errorf("promote a voter: %v", err)
	}
	if err := c.Remove(id, startTime); err != nil {
		t.Errorf("remove a learner: %v", err)
	}
}

func TestTimeDoesNotMatterWithoutHealthInterval(t *testing.T) {
	c := &Cluster{}
	id, err := c.Add(peerURL("a"), false, startTime)
	if err != nil {
		t.Fatal(err)
	}
	c.Start(id, "a", startTime.Add(time.Millisecond))
	if _, err := c.Add(peerURL("b"), true, startTime); err != nil {
		t.Errorf("add a member at a time before the start of another: %v", err)
	}
}
