// SPDX-License-Identifier: Apache-2.0

package etcdcare

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd"
)

// members are a, b and c with the default quota; a leads.
type members struct {
	State
	// data is the size after a defragmentation, and failing the member on which it fails.
	data    int64
	failing string
}

func newMembers(sizeMiB, inUseMiB, dataMiB int64, alarms ...string) *members {
	m := &members{State: State{Now: time.Unix(1e9, 0), View: etcd.View{Statuses: map[string]etcd.MemberStatus{}}}, data: dataMiB << 20}
	for i, name := range []string{"a", "b", "c"} {
		m.View.Members = append(m.View.Members, etcd.Member{ID: uint64(i + 1), Name: name})
		m.View.Statuses[name] = etcd.MemberStatus{ID: uint64(i + 1), Leader: 1, Revision: 9, Size: sizeMiB << 20, SizeInUse: inUseMiB << 20}
	}
	m.View.Members[0].Alarms = alarms
	return m
}

func (m *members) edit(name string, change func(*etcd.MemberStatus)) *members {
	status := m.View.Statuses[name]
	change(&status)
	m.View.Statuses[name] = status
	return m
}

func silence(status *etcd.MemberStatus) { *status = etcd.MemberStatus{Err: "no answer"} }

// expect follows the steps for some time, and compares the operations. A name is the defragmentation of that member.
func (m *members) expect(t *testing.T, period time.Duration, want string) {
	t.Helper()
	var done []string
	for end := m.Now.Add(period); m.Now.Before(end); m.Now = m.Now.Add(10 * time.Second) {
		step := m.Next(Scope{})
		record := step.After
		switch operation := step.Operation.(type) {
		case nil:
			continue
		case Compact:
			done = append(done, "compact")
		case ClearNoSpace:
			done, m.View.Members[0].Alarms = append(done, "clear"), nil
		case Defragment:
			if done = append(done, operation.Member.Name); operation.Member.Name == m.failing {
				record = step.Before
			} else {
				m.edit(operation.Member.Name, func(s *etcd.MemberStatus) { s.Size, s.SizeInUse = m.data, m.data })
			}
		}
		m.Record = ParseRecord(record.String())
	}
	if got := strings.Join(done, " "); got != want {
		t.Errorf("got %q, want %q; then %+v", got, want, m.Next(Scope{}))
	}
}

func TestOperationsOfADay(t *testing.T) {
	for name, test := range map[string]struct {
		*members
		want string
	}{
		"small":             {newMembers(90, 5, 5), ""},
		"mostly in use":     {newMembers(1000, 600, 600), ""},
		"fragmented":        {newMembers(600, 100, 100), "b c a"},
		"near the quota":    {newMembers(1500, 1200, 1200), "b c a"},
		"huge quota":        {newMembers(1500, 1200, 1200).edit("b", func(s *etcd.MemberStatus) { s.Quota = math.MaxInt64 }), "c a"},
		"no quota":          {newMembers(1500, 1200, 1200).edit("b", func(s *etcd.MemberStatus) { s.Quota = -1 }), "c a"},
		"one is down":       {newMembers(600, 100, 100).edit("c", silence), ""},
		"one catches up":    {newMembers(600, 100, 100).edit("c", func(s *etcd.MemberStatus) { s.RaftIndex = 5000 }), ""},
		"corrupt":           {newMembers(2048, 100, 100, Corrupt, NoSpace), ""},
		"full of history":   {newMembers(2048, 2048, 100, NoSpace), "compact b c a clear"},
		"full, one is down": {newMembers(2048, 2048, 100, NoSpace).edit("c", silence), "compact b a clear"},
		"room already":      {newMembers(100, 100, 100, NoSpace), "clear"},
	} {
		t.Run(name, func(t *testing.T) { test.expect(t, 24*time.Hour, test.want) })
	}
}

func TestFullOfData(t *testing.T) {
	m := newMembers(2048, 2048, 2000, NoSpace)
	m.expect(t, 24*time.Hour, "compact b c a")
	if step := m.Next(Scope{}); !step.Blocked {
		t.Errorf("not blocked: %+v", step)
	}
	m.edit("a", func(s *etcd.MemberStatus) { s.Revision++ }).data = 500 << 20
	m.expect(t, time.Minute, "compact b c a clear")
}

func TestFailureIsRepeatedHourlyAndSparesTheLeader(t *testing.T) {
	m := newMembers(600, 100, 100)
	m.failing = "b"
	m.expect(t, time.Minute, "b")
	m.expect(t, 150*time.Minute, "c b b")
	m.failing = ""
	m.expect(t, time.Hour, "b a")
}

func TestCrashUnderNoSpace(t *testing.T) {
	m := newMembers(2048, 2048, 100, NoSpace)
	m.failing = "b"
	m.expect(t, 20*time.Second, "compact b")
	m.edit("b", silence).expect(t, 9*time.Minute, "")
	m.expect(t, 5*time.Minute, "c a clear")
}

func TestBadRecordsDelayNothing(t *testing.T) {
	for _, text := range []string{"{", `{"revision":"x"}`, `{"defragmentations":[{"member":"2","started":"9999-01-01T00:00:00Z"}]}`} {
		m := newMembers(600, 100, 100).edit("c", func(s *etcd.MemberStatus) { s.Size = s.SizeInUse })
		m.Record = ParseRecord(text)
		m.expect(t, 2*time.Minute, "b a")
	}
}
