// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/test/eventually"
)

func TestEtcdOneMember(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "node-a")
	c := m.connect()
	view := m.waitForView(c, "the member is healthy", hasHealthyMembers(1), "node-a")
	answer := view.Statuses["node-a"]
	if len(view.Members) != 1 || view.Members[0].Name != "node-a" || answer.ID != view.Members[0].ID || answer.Leader != answer.ID || !strings.HasPrefix(answer.Version, "3.") || answer.RaftIndex == 0 || answer.RaftAppliedIndex == 0 {
		t.Errorf("seen: %+v", view)
	}
	// Connections are reused, also concurrently, and a missing Pod is reported.
	before := m.dialCount("node-a")
	var all sync.WaitGroup
	for range 10 {
		all.Go(func() {
			view, err := c.Etcd(t.Context(), demo, []string{"node-a", "gone", "node-a"})
			if err != nil || len(view.HealthyVoters()) != 1 || view.Statuses["gone"].Err != "Pod kube-system/etcd-gone does not exist" {
				t.Errorf("seen: %+v, %v", view, err)
			}
		})
	}
	all.Wait()
	if after := m.dialCount("node-a"); after != before {
		t.Errorf("%d new dials although the connection works", after-before)
	}
	// A closed connection is replaced within the same view.
	clients := c.connection(demo).link.etcd
	clients.mu.Lock()
	member := clients.byNode["node-a"].client
	clients.mu.Unlock()
	if err := member.ActiveConnection().Close(); err != nil {
		t.Fatal(err)
	}
	if view, err := c.Etcd(t.Context(), demo, []string{"node-a"}); err != nil || len(view.HealthyVoters()) != 1 || m.dialCount("node-a") != before+1 {
		t.Errorf("after closing connections: %+v, %v, %d new dials", view, err, m.dialCount("node-a")-before)
	}
	// Closing the link closes all connections.
	c.Forget(demo)
	eventually.True(t, "the connections to members end with the link", func() bool { return clients.ctx.Err() != nil })
	if err := clients.call(t.Context(), "node-a", time.Second, func(context.Context, *etcdClient) error { return nil }); err == nil {
		t.Error("a closed link opens connections to members")
	}
}

func TestEtcdThreeMembers(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a", "b", "c")
	c := m.connect()
	nodes := []string{"a", "b", "c"}
	m.waitForView(c, "all are healthy", hasHealthyMembers(3), nodes...)
	m.kill("b")
	view := m.waitForView(c, "one is down", hasHealthyMembers(2), nodes...)
	if answer := view.Statuses["b"]; len(view.Members) != 3 || answer.Err != "nothing listens at port 2379 of Pod kube-system/etcd-b" {
		t.Errorf("seen: %+v", view)
	}
	m.kill("c")
	m.waitForView(c, "no leader and no list", func(view etcd.View, err error) bool {
		return err != nil && view.Members == nil && strings.Contains(err.Error(), "no member returns the list of members (a: the member has no leader; b: nothing listens at port 2379")
	}, nodes...)
	m.start("b")
	m.start("c")
	m.waitForView(c, "all are healthy again", hasHealthyMembers(3), nodes...)
}

func TestEtcdLearnersAndAlarms(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a", "b", "c")
	c := m.connect()
	nodes := []string{"a", "b", "c"}
	view := m.waitForView(c, "all are healthy", hasHealthyMembers(3), nodes...)
	b, _ := view.MemberOnNode("b")
	change := func(ctx context.Context, member *etcdClient) error {
		raise := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: b.ID, Alarm: etcdserverpb.AlarmType_CORRUPT}
		if _, err := etcdserverpb.NewMaintenanceClient(member.ActiveConnection()).Alarm(ctx, raise); err != nil {
			return err
		}
		_, err := member.MemberAddAsLearner(ctx, []string{"http://127.0.0.1:1"})
		return err
	}
	// etcd accepts membership changes only after its members have been connected for five seconds.
	eventually.NoError(t, "add a learner", func() error { return c.connection(demo).link.etcd.call(t.Context(), "a", time.Minute, change) })
	view = m.waitForView(c, "the learner is listed", func(view etcd.View, err error) bool { return err == nil && len(view.Learners()) == 1 }, nodes...)
	b, _ = view.MemberOnNode("b")
	if len(view.Voters()) != 3 || view.Learners()[0].Started() || len(b.Alarms) != 1 || b.Alarms[0] != "CORRUPT" {
		t.Errorf("seen: %+v", view)
	}
	// An alarm affects only its own member.
	if len(view.HealthyVoters()) != 2 {
		a, _ := view.MemberOnNode("a")
		t.Errorf("%d are healthy; a: %q, b: %q", len(view.HealthyVoters()), view.Problem(a), view.Problem(b))
	}
}

func TestEtcdOperator(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a", "b", "c")
	c := m.connect()
	nodes := []string{"a", "b", "c"}
	view := m.waitForView(c, "all are healthy", hasHealthyMembers(3), nodes...)
	operator := NewEtcdOperator(c)
	leader, _ := view.Leader()
	var other etcd.Member
	for _, member := range view.Members {
		if member.ID != leader.ID {
			other = member
		}
	}
	move := etcd.MoveLeader{Cluster: demo, Nodes: nodes, From: leader, To: other}
	for range 2 { // the second call finds another leader
		if err := operator.Operate(t.Context(), move); err != nil {
			t.Fatal(err)
		}
		view = m.waitForView(c, "there is a leader", hasHealthyMembers(3), nodes...)
		if now, _ := view.Leader(); now.ID != other.ID {
			t.Fatalf("the leader is %s, not %s", now, other)
		}
	}
	m.kill(leader.Name)
	m.waitForView(c, "one is down", hasHealthyMembers(2), nodes...)
	wantReason(t, operator.Operate(t.Context(), etcd.MoveLeader{Cluster: demo, Nodes: nodes, From: other, To: leader}), "EtcdMemberUnhealthy", "nothing listens at port 2379")
	wantReason(t, operator.Operate(t.Context(), etcd.RemoveMember{Cluster: demo, Nodes: nodes, Member: other}), "QuorumWouldBeLost", "1 of 2 voters healthy, 2 needed")
	if view := m.waitForView(c, "still all members", hasHealthyMembers(2), nodes...); len(view.Members) != 3 {
		t.Fatalf("members: %v", view.Members)
	}
	remove := etcd.RemoveMember{Cluster: demo, Nodes: nodes, Member: leader}
	for range 2 { // the second call finds the member removed
		if err := operator.Operate(t.Context(), remove); err != nil {
			t.Fatal(err)
		}
		if view := m.waitForView(c, "one is removed", hasHealthyMembers(2), nodes...); len(view.Members) != 2 {
			t.Fatalf("members: %v", view.Members)
		}
	}
	// Without the member list, nothing is removed or reported as removed.
	wantReason(t, operator.Operate(t.Context(), etcd.RemoveMember{Cluster: demo, Nodes: []string{leader.Name}, Member: other}), "EtcdUnreachable", "no member returns the list")
	if err := operator.Operate(t.Context(), etcd.RemoveMember{Cluster: engine.Key{Namespace: "default", Name: "other"}, Nodes: nodes, Member: other}); !errors.Is(err, engine.ErrNotConnected) {
		t.Errorf("without a connection: %v", err)
	}
}

func wantReason(t *testing.T, err error, reason, words string) {
	t.Helper()
	var with interface{ FailureReason() string }
	if !errors.As(err, &with) || with.FailureReason() != reason || !strings.Contains(err.Error(), words) {
		t.Errorf("error = %v; want reason %s and text %q", err, reason, words)
	}
}

func TestEtcdCAErrors(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a")
	store := &secretStore{}
	c := connectThrough(t, store, fastTiming, m.dial)
	foreign := newEtcdCA(t)
	for _, step := range []struct {
		name  string
		pair  *credentials.Pair
		words string
	}{
		{"missing", nil, "Secret default/demo-etcd does not exist"},
		{"no key", &credentials.Pair{Cert: m.ca.Cert}, "Secret default/demo-etcd has no tls.key"},
		{"another key", &credentials.Pair{Cert: m.ca.Cert, Key: foreign.Key}, "does not belong to tls.crt"},
		{"nonsense", &credentials.Pair{Cert: []byte("x"), Key: []byte("y")}, "Secret default/demo-etcd, key tls.crt"},
		{"foreign", &foreign, "has an invalid certificate: x509: certificate signed by unknown authority"},
		{"trusted CA that the member does not accept", &credentials.Pair{Cert: append(append([]byte{}, foreign.Cert...), m.ca.Cert...), Key: foreign.Key}, "does not accept certificates of the CA in Secret default/demo-etcd"},
		{"correct CA", &m.ca, ""},
	} {
		if step.pair != nil {
			store.setPair("demo-etcd", *step.pair)
		}
		m.waitForView(c, step.name+": "+step.words, func(view etcd.View, err error) bool {
			if step.words == "" {
				return err == nil && len(view.HealthyVoters()) == 1
			}
			return err != nil && strings.Contains(err.Error(), step.words)
		}, "a")
	}
}

// A certificate of another Node's member is refused.
func TestEtcdCertificateMustNameNode(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a")
	store := &secretStore{}
	store.setPair("demo-etcd", m.ca)
	c := connectThrough(t, store, fastTiming, func(ctx context.Context, _ string, port int) (net.Conn, error) { return m.dial(ctx, "etcd-a", port) })
	m.waitForView(c, "the certificate is refused", func(view etcd.View, _ error) bool {
		return strings.Contains(view.Statuses["b"].Err, "x509: certificate is valid for a, localhost, not b")
	}, "b")
}

func TestEtcdHanging(t *testing.T) {
	store := &secretStore{}
	store.setPair("demo-etcd", newEtcdCA(t))
	hasty := fastTiming
	hasty.etcdDialTimeout, hasty.etcdCallTimeout, hasty.etcdViewTimeout = 100*time.Millisecond, 100*time.Millisecond, time.Hour
	c := connectThrough(t, store, hasty, startSilentListener(t))
	view, err := c.Etcd(t.Context(), demo, []string{"a", "b"})
	const words = "port 2379 of Pod kube-system/etcd-a does not answer in time"
	if err == nil || !strings.Contains(err.Error(), words) || view.Statuses["a"].Err != words {
		t.Errorf("seen: %+v, %v", view, err)
	}
	if _, err := c.Etcd(t.Context(), demo, nil); err == nil || !strings.Contains(err.Error(), "no Node with a member is known") {
		t.Errorf("without nodes: %v", err)
	}
	// Here only the timeout of the view can end the call.
	hasty.etcdDialTimeout, hasty.etcdCallTimeout, hasty.etcdViewTimeout = time.Hour, time.Hour, 100*time.Millisecond
	if view, err := connectThrough(t, store, hasty, startSilentListener(t)).Etcd(t.Context(), demo, []string{"a"}); err == nil {
		t.Errorf("seen: %+v", view)
	}
}

// A hanging member is reported and delays the view only a little.
func TestEtcdOneMemberHanging(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a")
	store := &secretStore{}
	store.setPair("demo-etcd", m.ca)
	times := fastTiming
	times.etcdDialTimeout, times.etcdCallTimeout, times.etcdViewTimeout, times.etcdMinWait = 5*time.Second, 10*time.Second, time.Minute, 100*time.Millisecond
	hangs := startSilentListener(t)
	c := connectThrough(t, store, times, func(ctx context.Context, pod string, port int) (net.Conn, error) {
		if pod == "etcd-b" {
			return hangs(ctx, pod, port)
		}
		return m.dial(ctx, pod, port)
	})
	// A view without the member list waits for b until its dial fails. So b is left out until a has started.
	m.waitForView(c, "a is healthy", hasHealthyMembers(1), "a")
	view := m.waitForView(c, "a is healthy beside b", hasHealthyMembers(1), "a", "b")
	if answer := view.Statuses["b"]; len(view.Statuses) != 2 || answer.Err != "the member in Pod kube-system/etcd-b does not answer in time" {
		t.Errorf("seen: %+v", view.Statuses)
	}
	// A known problem is reported again in each view.
	const wrong = "port 2379 of Pod kube-system/etcd-b does not answer in time"
	m.waitForView(c, wrong, func(view etcd.View, _ error) bool { return view.Statuses["b"].Err == wrong }, "a", "b")
	for range 5 {
		if view, err := c.Etcd(t.Context(), demo, []string{"a", "b"}); err != nil || view.Statuses["b"].Err != wrong {
			t.Errorf("seen: %+v, %v", view.Statuses, err)
		}
	}
}

func TestEtcdIdleConnectionsAreClosed(t *testing.T) {
	t.Parallel()
	m := startEtcdMembers(t, "a", "b")
	c := m.connect(func(times *timing) { times.etcdIdleTimeout = 500 * time.Millisecond })
	m.waitForView(c, "all are healthy", hasHealthyMembers(2), "a", "b")
	clients := c.connection(demo).link.etcd
	openConnections := func() (count int) {
		clients.mu.Lock()
		defer clients.mu.Unlock()
		for _, node := range clients.byNode {
			if node.client != nil {
				count++
			}
		}
		return count
	}
	eventually.True(t, "idle connections are closed", func() bool { return openConnections() == 0 })
	eventually.True(t, "closed connections are not counted", func() bool { return c.openEtcdClients.Load() == 0 })
	m.waitForView(c, "all are healthy again", hasHealthyMembers(2), "a", "b")
}

func TestEtcdIdleTimeoutShrinksWithManyClients(t *testing.T) {
	open := &atomic.Int64{}
	clients := &etcdClients{timing: timing{etcdIdleTimeout: 5 * time.Second}, openClients: open}
	for _, test := range []struct {
		open int64
		want time.Duration
	}{{0, 5 * time.Second}, {100, 5 * time.Second}, {200, 2500 * time.Millisecond}, {1000, 500 * time.Millisecond}, {100000, 200 * time.Millisecond}} {
		open.Store(test.open)
		if got := clients.idleTimeout(); got != test.want {
			t.Errorf("with %d connections: idle timeout = %s, want %s", test.open, got, test.want)
		}
	}
}
