// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/servers"
)

// smallQuota is 8 MiB. etcd measures its size at each commit.
var smallQuota = []string{"--quota-backend-bytes=8388608", "--backend-batch-limit=1"}

// caredCluster follows the steps of package etcdcare on three real members, and skips the pauses.
type caredCluster struct {
	*etcdMembers
	operator EtcdOperator
	scope    etcdcare.Scope
	state    etcdcare.State
}

func (c *caredCluster) view() etcd.View {
	return c.waitForView(c.operator.connections, "all members have applied the same entries", func(view etcd.View, err error) bool {
		a, b, c := view.Statuses["a"].RaftAppliedIndex, view.Statuses["b"].RaftAppliedIndex, view.Statuses["c"].RaftAppliedIndex
		return err == nil && a > 0 && a == b && b == c
	}, c.scope.Nodes...)
}

func (c *caredCluster) call(call func(context.Context, *etcdClient) error) error {
	return c.operator.callOnce(c.t.Context(), demo, "a", call)
}

// fill writes to a number of keys until etcd refuses. At least one write has to succeed.
func (c *caredCluster) fill(keys int) {
	c.t.Helper()
	attempts := 0
	err := c.call(func(ctx context.Context, member *etcdClient) (err error) {
		for ; err == nil && attempts < 1000; attempts++ {
			_, err = member.Put(ctx, fmt.Sprint("key", attempts%keys), strings.Repeat("x", 32<<10))
		}
		return err
	})
	if !errors.Is(err, rpctypes.ErrNoSpace) || attempts == 1 {
		c.t.Fatalf("write %d: %v", attempts, err)
	}
}

func (c *caredCluster) raise(alarm etcdserverpb.AlarmType, id uint64) {
	c.t.Helper()
	if err := c.call(func(ctx context.Context, member *etcdClient) error {
		request := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: id, Alarm: alarm}
		_, err := etcdserverpb.NewMaintenanceClient(member.ActiveConnection()).Alarm(ctx, request)
		return err
	}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *caredCluster) expectSteps(want string) {
	c.t.Helper()
	var done []string
	for range 10 {
		c.state.Now, c.state.View = c.state.Now.Add(time.Hour), c.view()
		step := c.state.Next(c.scope)
		if step.Operation == nil {
			break
		}
		if err := c.operator.Operate(c.t.Context(), step.Operation); err != nil {
			c.t.Fatal(err)
		}
		c.t.Log(step.Operation, ":", step.Reason)
		c.state.Record, done = *step.After, append(done, strings.Fields(step.Operation.String())[0])
	}
	if got := strings.Join(done, " "); !regexp.MustCompile("^" + want + "$").MatchString(got) {
		c.t.Fatalf("got %q, want %q; then %+v", got, want, c.state.View)
	}
}

func TestEtcdCare(t *testing.T) {
	t.Parallel()
	m := startEtcdMembersWith(t, smallQuota, "a", "b", "c")
	c := &caredCluster{etcdMembers: m, operator: NewEtcdOperator(m.connect()), scope: etcdcare.Scope{Cluster: demo, Nodes: []string{"a", "b", "c"}}}
	c.state.Now = time.Now()
	c.expectSteps("")
	// The files differ in their free pages, and the alarm does not wait for a member that has room.
	const makeRoom = "compact( defragment){1,3} clear( defragment){0,2}"
	c.fill(1) // with history
	c.expectSteps(makeRoom)
	c.fill(1000) // with data
	if err := c.call(func(ctx context.Context, member *etcdClient) error {
		_, err := member.Delete(ctx, "key", clientv3.WithPrefix())
		return err
	}); err != nil {
		t.Fatal(err)
	}
	c.expectSteps(makeRoom)
	c.raise(etcdserverpb.AlarmType_NOSPACE, 42) // of no listed member
	c.expectSteps("clear")
	if err := c.operator.Operate(t.Context(), etcdcare.Compact{Scope: c.scope, Revision: c.state.Record.Revision}); err != nil {
		t.Errorf("a repeated compaction: %v", err)
	}

	// Plans that are out of date.
	leader, _ := c.view().Leader()
	refused := func(operation plan.Operation, words string) {
		t.Helper()
		if err := c.operator.Operate(t.Context(), operation); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%s: got %v, want %q", operation, err, words)
		}
	}
	refused(etcdcare.Defragment{Scope: c.scope, Member: leader}, "has become the leader")
	last := etcdcare.Defragment{Scope: c.scope, Member: leader, Leads: true}
	err := c.operator.connections.EtcdSnapshot(t.Context(), demo, leader.Name, func(io.Reader, string) error {
		return c.operator.Operate(contextWithTimeout(t, 100*time.Millisecond), last)
	})
	if err == nil || !strings.Contains(err.Error(), "a snapshot is being read") {
		t.Errorf("during a snapshot: %v", err)
	}
	c.raise(etcdserverpb.AlarmType_CORRUPT, leader.ID)
	refused(last, "CORRUPT")
	refused(etcdcare.ClearNoSpace{Scope: c.scope}, "CORRUPT")
	follower := map[string]string{"a": "b", "b": "c", "c": "a"}[leader.Name]
	m.kill(follower)
	refused(last, "etcd-"+follower)
}

// The care depends on an API server that stays ready, forwards ports and deletes objects while its etcd is full.
func TestRealServerUnderNoSpace(t *testing.T) {
	t.Parallel()
	server, store, m := servers.StartBare(t, smallQuota...), &secretStore{}, startEtcdMembers(t, "a")
	store.setPair("demo-etcd", m.ca)
	store.set("demo-kubeconfig", server.Kubeconfig(t, server.Address()))
	connect := func() *Connections {
		c, events := startConnections(t, store, defaultTiming)
		awaitEvent(t, events, "connected", isConnected(c))
		return c
	}
	writes := directClient(t, server)
	kubelet := startFakeKubelet(t, map[string]string{"etcd-a:2379": fmt.Sprint("127.0.0.1:", m.byName["a"].clientPort)})
	createPods(t, writes, kubelet, map[string][]string{"etcd-a": nil})
	ballast := func(i int) *corev1.ConfigMap {
		meta := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: fmt.Sprint("ballast-", i)}
		return &corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{"a": strings.Repeat("x", 900<<10)}}
	}
	var err error
	for i := 0; err == nil && i < 50; i++ {
		err = writes.Create(t.Context(), ballast(i))
	}
	if err == nil || !strings.Contains(err.Error(), "database space exceeded") {
		t.Fatalf("etcd is not full: %v", err)
	}
	m.waitForView(connect(), "a new connection reaches a member", hasHealthyMembers(1), "a")
	if err := writes.Delete(t.Context(), ballast(0)); err != nil {
		t.Errorf("delete: %v", err)
	}
	server.Stop(t)
	server.Restart(t)
	m.waitForView(connect(), "a restarted server reaches a member", hasHealthyMembers(1), "a")
}
