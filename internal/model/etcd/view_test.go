// SPDX-License-Identifier: Apache-2.0

package etcd

import "testing"

// threeVoters returns a healthy cluster led by member 1, with a change applied.
func threeVoters(change func(*View)) View {
	v := View{Statuses: map[string]MemberStatus{}}
	for i, name := range []string{"a", "b", "c"} {
		id := uint64(i + 1)
		v.Members = append(v.Members, Member{ID: id, Name: name})
		v.Statuses[name] = MemberStatus{ID: id, Leader: 1}
	}
	if change != nil {
		change(&v)
	}
	return v
}

func TestWithout(t *testing.T) {
	down := func(names ...string) func(*View) {
		return func(v *View) {
			for _, name := range names {
				v.Statuses[name] = MemberStatus{Err: "no answer"}
			}
		}
	}
	add := func(member Member) func(*View) {
		return func(v *View) { v.Members = append(v.Members, member) }
	}
	for name, test := range map[string]struct {
		view    View
		removed []uint64
		want    Projection
		holds   bool
	}{
		"all healthy, none removed":                                   {threeVoters(nil), nil, Projection{3, 3}, true},
		"healthy member removed":                                      {threeVoters(nil), []uint64{1}, Projection{2, 2}, true},
		"dead member removed":                                         {threeVoters(down("c")), []uint64{3}, Projection{2, 2}, true},
		"healthy member removed while another is dead":                {threeVoters(down("c")), []uint64{1}, Projection{2, 1}, false},
		"one of two dead members removed":                             {threeVoters(down("b", "c")), []uint64{3}, Projection{2, 1}, false},
		"learner has no vote":                                         {threeVoters(add(Member{ID: 4, Name: "d", Learner: true})), []uint64{1}, Projection{2, 2}, true},
		"unstarted voter counts as unhealthy":                         {threeVoters(add(Member{ID: 4})), nil, Projection{4, 3}, true},
		"healthy member removed beside an unstarted voter":            {threeVoters(add(Member{ID: 4})), []uint64{1}, Projection{3, 2}, true},
		"healthy member removed beside an unstarted and a dead voter": {threeVoters(func(v *View) { add(Member{ID: 4})(v); down("c")(v) }), []uint64{1}, Projection{3, 1}, false},
		"all members removed":                                         {threeVoters(nil), []uint64{1, 2, 3}, Projection{0, 0}, false},
		"member with an alarm is unhealthy":                           {threeVoters(func(v *View) { v.Members[1].Alarms = []string{"NOSPACE"} }), []uint64{3}, Projection{2, 1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			got := test.view.Without(test.removed...)
			if got != test.want || got.HasQuorum() != test.holds {
				t.Errorf("got %s, quorum %t; want %s, quorum %t", got, got.HasQuorum(), test.want, test.holds)
			}
		})
	}
}

func TestLeader(t *testing.T) {
	if leader, ok := threeVoters(nil).Leader(); !ok || leader.Name != "a" {
		t.Errorf("the leader is %v, %t; want a", leader, ok)
	}
	split := threeVoters(func(v *View) { v.Statuses["c"] = MemberStatus{ID: 3, Leader: 2} })
	if leader, ok := split.Leader(); !ok || leader.Name != "a" {
		t.Errorf("with one stale answer the leader is %v, %t; want a", leader, ok)
	}
	none := threeVoters(func(v *View) {
		for name, answer := range v.Statuses {
			answer.Leader = 0
			v.Statuses[name] = answer
		}
	})
	if leader, ok := none.Leader(); ok {
		t.Errorf("without any leader in the answers the leader is %v", leader)
	}
	if problem := none.Problem(none.Members[0]); problem == "" {
		t.Error("a member without a leader is healthy")
	}
}

func TestMemberOnNodeIgnoresUnstarted(t *testing.T) {
	v := threeVoters(func(v *View) { v.Members = append(v.Members, Member{ID: 4}) })
	if _, ok := v.MemberOnNode(""); ok {
		t.Error("an empty name finds a member that never started")
	}
	if member, ok := v.MemberOnNode("b"); !ok || member.ID != 2 {
		t.Errorf("the member on Node b is %v, %t", member, ok)
	}
}

// An answer from a Node identifies its member better than a name does.
func TestMemberOnNodePrefersStatus(t *testing.T) {
	renamed := threeVoters(func(v *View) {
		v.Statuses["b2"] = v.Statuses["b"]
		v.Statuses["b"] = MemberStatus{Err: "the Node does not exist"}
	})
	member, ok := renamed.MemberOnNode("b2")
	if !ok || member.ID != 2 || renamed.NodeOf(member) != "b2" || renamed.Problem(member) != "" {
		t.Errorf("after a rename the member is %v, %t, on Node %q with problem %q", member, ok, renamed.NodeOf(member), renamed.Problem(member))
	}
	if member, ok := renamed.MemberOnNode("b"); ok {
		t.Errorf("the old name of the host still finds %v", member)
	}
	reused := threeVoters(func(v *View) {
		v.Members = append(v.Members, Member{ID: 4, Name: "b", PeerURLs: []string{"https://192.0.2.4:2380"}})
		v.Statuses["b"] = MemberStatus{ID: 4, Leader: 1}
	})
	if member, ok := reused.MemberOnNode("b"); !ok || member.ID != 4 || reused.Problem(reused.Members[1]) == "" {
		t.Errorf("on a new host with a reused name the member is %v, %t, and the old member has problem %q", member, ok, reused.Problem(reused.Members[1]))
	}
	reused.Statuses["b"] = MemberStatus{Err: "no answer"}
	if member, ok := reused.MemberOnNode("b", "192.0.2.4"); !ok || member.ID != 4 {
		t.Errorf("of two silent members with one name, %v, %t is found for the address", member, ok)
	}
}

// See AddMemberRefusal for the rules of etcd.
func TestAddMemberRefusal(t *testing.T) {
	run := func(version string, names ...string) func(*View) {
		return func(v *View) {
			for name, answer := range v.Statuses {
				answer.Version = version
				v.Statuses[name] = answer
			}
			for _, name := range names {
				v.Statuses[name] = MemberStatus{Err: "no answer"}
			}
		}
	}
	for name, test := range map[string]struct {
		view    View
		refuses bool
	}{
		"all voters connected":   {threeVoters(run("3.6.8")), false},
		"3.6, one of three down": {threeVoters(run("3.6.8", "c")), true},
		"3.7, one of three down": {threeVoters(run("3.7.0", "c")), true}, // 2 of 4
		"unknown version":        {threeVoters(run("", "c")), true},
		"3.7, one of five down":  {fiveVoters(run("3.7.0", "c")), false}, // 4 of 6
		"3.6, one of five down":  {fiveVoters(run("3.6.8", "c")), true},
		"3.7 and one member with 3.6, one of five down": {fiveVoters(func(v *View) {
			run("3.7.0", "c")(v)
			v.Statuses["a"] = MemberStatus{ID: 1, Leader: 1, Version: "3.6.8"}
		}), true},
		"3.10, one of five down": {fiveVoters(run("3.10.0", "c")), false},
	} {
		t.Run(name, func(t *testing.T) {
			if why := test.view.AddMemberRefusal(); (why != "") != test.refuses {
				t.Errorf("the refusal is %q", why)
			}
		})
	}
}

// fiveVoters is threeVoters with two more.
func fiveVoters(change func(*View)) View {
	return threeVoters(func(v *View) {
		for id, name := range map[uint64]string{4: "d", 5: "e"} {
			v.Members = append(v.Members, Member{ID: id, Name: name})
			v.Statuses[name] = MemberStatus{ID: id, Leader: 1}
		}
		change(v)
	})
}

func TestUnstartedMember(t *testing.T) {
	v := threeVoters(func(v *View) {
		v.Members[0].PeerURLs = []string{"https://192.0.2.1:2380"}
		v.Members = append(v.Members, Member{ID: 4, PeerURLs: []string{"https://192.0.2.4:2380"}}, Member{ID: 6, PeerURLs: []string{"https://[2001:db8::6]:2380"}})
	})
	if member, ok := v.UnstartedMember("192.0.2.9", "192.0.2.4"); !ok || member.ID != 4 {
		t.Errorf("the unstarted member at 192.0.2.4 is %v, %t", member, ok)
	}
	if member, ok := v.UnstartedMember("2001:db8::6"); !ok || member.ID != 6 {
		t.Errorf("the unstarted member at 2001:db8::6 is %v, %t", member, ok)
	}
	if member, ok := v.UnstartedMember("192.0.2.1"); ok {
		t.Errorf("%v has started and was found as unstarted", member)
	}
}
