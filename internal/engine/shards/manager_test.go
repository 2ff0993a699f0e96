// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

var demo = &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}

// Another process may get a shard only when its reconciles have ended and its connections are closed.
func TestReleaseWaitsForReconciles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newTestManager(0)
		open := true
		m.options.DisconnectUnowned = func(owned func(client.ObjectKey) bool) { open = open && owned(client.ObjectKeyFromObject(demo)) }
		shard := ForCluster(demo.Namespace, demo.Name)
		idle := (shard + 1) % Count
		reconcile, end, _ := m.Begin(t.Context(), demo)
		if released := m.releaseShards(t.Context(), []int{shard, idle}); !slices.Equal(released, []int{idle}) || !open {
			t.Errorf("during a reconcile in shard %d the shards %v are released, connection open: %t", shard, released, open)
		}
		if _, _, owned := m.Begin(t.Context(), demo); owned || m.StillOwns(reconcile) {
			t.Error("a shard that is being released must allow no reconciles")
		}
		end()
		if released := m.releaseShards(t.Context(), []int{shard}); !slices.Equal(released, []int{shard}) || open {
			t.Errorf("after the reconcile in shard %d the shards %v are released, connection open: %t", shard, released, open)
		}
	})
}

// The process that owns a Host reads the Nodes of a cluster that another process owns.
func TestConnectionsCloseOnlyAfterALoss(t *testing.T) {
	m, disconnects, closes := newTestManager(0), 0, 0
	m.options.DisconnectUnowned = func(func(client.ObjectKey) bool) { disconnects++ }
	m.options.CloseUnowned = func(func(client.ObjectKey) bool) { closes++ }
	syncTwice := func(moment string, want int) {
		t.Helper()
		disconnects, closes = 0, 0
		m.closeUnowned()
		m.closeUnowned()
		if disconnects != want || closes != 2 {
			t.Errorf("%s, two syncs disconnect %d times and close the servers %d times; want %d and 2", moment, disconnects, closes, want)
		}
	}
	_, end, _ := m.Begin(t.Context(), demo)
	syncTwice("without a loss", 0)
	m.dropAll("a test")
	syncTwice("during the reconcile of a lost shard", 2)
	end()
	syncTwice("after that reconcile", 1)
}

// Processes that share clusters hold the lease of leader election together, and stop while another process
// holds it alone.
func TestLeaderLease(t *testing.T) {
	server := fake.NewClientBuilder().Build()
	key := client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "controllers"}
	read := func() *coordinationv1.Lease {
		lease := &coordinationv1.Lease{}
		if err := server.Get(t.Context(), key, lease); err != nil {
			t.Fatal(err)
		}
		return lease
	}
	m := newTestManager(0)
	m.options.Client, m.options.Name = server, key.Name
	for range 2 {
		if err := m.holdLeaderLease(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	lease := read()
	if ptr.Deref(lease.Spec.HolderIdentity, "") != sharedHolder || lease.ResourceVersion != "1" {
		t.Errorf("the lease is %+v at resource version %s, want one write", lease.Spec, lease.ResourceVersion)
	}
	single := "host-1"
	lease.Spec.HolderIdentity = &single
	if err := server.Update(t.Context(), lease); err != nil {
		t.Fatal(err)
	}
	if err := m.holdLeaderLease(t.Context()); err == nil || !strings.Contains(err.Error(), "process host-1 owns all clusters") || len(m.owned) > 0 {
		t.Errorf("beside a process that owns all clusters, the error is %v with %d owned shards", err, len(m.owned))
	}
	if holder := ptr.Deref(read().Spec.HolderIdentity, ""); holder != single {
		t.Errorf("the lease belongs to %q, want the other process", holder)
	}
}

// The identity stays the same when the response to a create or a renewal is lost. It changes when the lease was
// deleted.
func TestRenewLeaseWithLostResponses(t *testing.T) {
	lost := false
	respond := func(err error) error {
		if lost && err == nil {
			return context.DeadlineExceeded
		}
		return err
	}
	server := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			return respond(c.Create(ctx, object, options...))
		},
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			return respond(c.Patch(ctx, object, patch, options...))
		},
	}).Build()
	m := NewManager(Options{Client: server, Name: "controllers", Host: "host"})
	renew := func(answered bool) string {
		t.Helper()
		lost = !answered
		if err := m.renewLease(t.Context()); (err == nil) != answered {
			t.Fatalf("renewal with a response (%t): %v", answered, err)
		}
		return m.identity
	}
	name := renew(false)
	for _, answered := range []bool{true, false, true} {
		if now := renew(answered); now != name {
			t.Errorf("the identity changed from %s to %s", name, now)
		}
	}
	leases := &coordinationv1.LeaseList{}
	if err := server.List(t.Context(), leases); err != nil || len(leases.Items) != 1 {
		t.Errorf("one process has %d leases: %v", len(leases.Items), err)
	}
	if err := server.Delete(t.Context(), &leases.Items[0]); err != nil {
		t.Fatal(err)
	}
	if renew(true) == name {
		t.Errorf("the identity is still %s after its lease was deleted", name)
	}
}
