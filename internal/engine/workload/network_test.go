// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/test/eventually"
)

// networkDelay is the delay in each direction.
const networkDelay = 300 * time.Millisecond

// checkNodeUpdate changes the Node and waits until the cache shows it.
func checkNodeUpdate(t *testing.T, c *Connections, events <-chan engine.WorkloadEvent, nodes client.Client, number string) time.Duration {
	t.Helper()
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"labels": map[string]string{"round": number}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := nodes.Patch(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "distant"}}, client.RawPatch(types.MergePatchType, patch)); err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	awaitEvent(t, events, "update of the Node, number "+number, func() bool {
		reads, err := c.Reader(t.Context(), demo)
		node := &corev1.Node{}
		return err == nil && reads.Get(t.Context(), client.ObjectKey{Name: "distant"}, node) == nil && node.Labels["round"] == number
	})
	return time.Since(start)
}

// awaitRead reads from the server until it answers.
func awaitRead(t *testing.T, c *Connections) time.Duration {
	t.Helper()
	start := time.Now()
	eventually.NoError(t, "a read succeeds", func() error {
		reads, err := c.Reader(t.Context(), demo)
		if err != nil {
			return err
		}
		return reads.Get(t.Context(), client.ObjectKey{Name: metav1.NamespaceSystem}, &corev1.Namespace{})
	})
	return time.Since(start)
}

// Connections must work with a delay of 300 ms and with connections that break every few seconds, and must
// detect half-open ones.
func TestBadNetwork(t *testing.T) {
	t.Parallel()
	server, store := realServer.Get(t), &secretStore{}
	nodes := directClient(t, server)
	createUntilCleanup(t, nodes, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "distant"}})
	bad := startBadNetwork(t, server.Address(), networkDelay)
	store.set("demo-kubeconfig", server.Kubeconfig(t, bad.address()))
	c, events := startConnections(t, store, defaultTiming)
	start := time.Now()
	awaitEvent(t, events, "connected", isConnected(c))
	t.Logf("connected after %s", time.Since(start))
	t.Logf("delay: update visible after %s, read took %s", checkNodeUpdate(t, c, events, nodes, "delayed"), awaitRead(t, c))

	const seed = 3
	bad.limitLifetime(seed, time.Second, 6*time.Second)
	bad.takeAll((*proxiedConn).close)
	var slowestChange, slowestRead time.Duration
	before := bad.connectionCount()
	for i := range 12 {
		slowestChange = max(slowestChange, checkNodeUpdate(t, c, events, nodes, fmt.Sprint(i)))
		slowestRead = max(slowestRead, awaitRead(t, c))
	}
	bad.limitLifetime(0, 0, 1)
	t.Logf("breaks with seed %d, %d connections: slowest update visible after %s, slowest read took %s", seed, bad.connectionCount()-before, slowestChange, slowestRead)

	bad.takeAll((*proxiedConn).close)
	awaitRead(t, c)
	checkNodeUpdate(t, c, events, nodes, "mended")
	bad.freeze()
	start = time.Now()
	awaitEvent(t, events, "a probe detects the half-open connection", func() bool {
		probe := c.Probe(demo)
		return !probe.Connected && strings.Contains(probe.Err, "no answer within")
	})
	t.Logf("half open: detected after %s", time.Since(start))
	awaitEvent(t, events, "reconnected", isConnected(c))
	t.Logf("half open: reconnected after %s", time.Since(start))
	t.Logf("half open: update visible after another %s", checkNodeUpdate(t, c, events, nodes, "thawed"))
}

// A probe that times out closes its TCP connection, so that the next probe uses another. The link stays.
func TestHalfOpenConnectionIsClosed(t *testing.T) {
	t.Setenv("HTTP2_READ_IDLE_TIMEOUT_SECONDS", "0") // the pings of client-go would close it too, after 45 seconds
	server, store := startFakeAPIServer(t, true), &secretStore{}
	bad := startBadNetwork(t, server.Listener.Addr().String(), 0)
	store.set("demo-kubeconfig", bytes.ReplaceAll(server.kubeconfig(t, nil), []byte(server.URL), []byte("https://"+bad.address())))
	server.putNode(newNode("a", "docker:////a"))
	patient := fastTiming
	patient.probeTimeout, patient.maxProbeFailures, patient.reconnectAfterFailures = 200*time.Millisecond, 1<<30, 1<<30
	c, events := startConnections(t, store, patient)
	awaitEvent(t, events, "connected", isConnected(c))
	before := linkOf(c)
	for range 3 {
		crossings := bad.connectionCount()
		bad.freeze()
		eventually.True(t, "a new TCP connection", func() bool { return bad.connectionCount() > crossings && isConnected(c)() })
	}
	if linkOf(c) != before {
		t.Error("the link was replaced")
	}
}

// A hanging cluster must not delay others.
func TestUnreachableClusterDoesNotSlowOthers(t *testing.T) {
	server, hanging, store := newFakeAPIServer(t), newFakeAPIServer(t), &secretStore{}
	hang := make(chan struct{})
	defer close(hang)
	hanging.setBlockUntil(hang)
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	store.set("hanging-kubeconfig", hanging.kubeconfig(t, nil))
	endless := defaultTiming // a call that waits for the hanging cluster never returns
	endless.probeTimeout, endless.requestTimeout, endless.syncTimeout, endless.etcdViewTimeout = time.Hour, time.Hour, time.Hour, time.Hour
	c, events := startConnections(t, store, endless)
	other := engine.Key{Namespace: "default", Name: "hanging"}
	for range 100 {
		_, err := c.Reader(t.Context(), other)
		_, writerErr := c.Writer(t.Context(), other)
		_, etcdErr := c.Etcd(t.Context(), other, []string{"a"})
		_, expiryErr := c.CertificateExpiry(t.Context(), other, "a")
		if err == nil || writerErr == nil || etcdErr == nil || expiryErr == nil {
			t.Fatalf("connected to a hanging cluster: %v, %v, %v, %v", err, writerErr, etcdErr, expiryErr)
		}
	}
	awaitEvent(t, events, "connected to the other cluster", isConnected(c))
}

// A view stays within its timeout with a delay of 300 ms, and replaces closed and half-open sessions.
func TestEtcdOverBadNetwork(t *testing.T) {
	t.Parallel()
	server, store := realServer.Get(t), &secretStore{}
	m := startEtcdMembers(t, "far")
	m.waitForView(m.connect(), "etcd has started", hasHealthyMembers(1), "far")
	k := startFakeKubelet(t, map[string]string{"etcd-far:2379": fmt.Sprintf("127.0.0.1:%d", m.byName["far"].clientPort)})
	createPods(t, directClient(t, server), k, map[string][]string{"etcd-far": nil})
	// The delay and the timeouts grow alike, so that their ratio decides and not the speed of this machine.
	const stretch = 2
	times := defaultTiming
	for _, limit := range []*time.Duration{&times.etcdDialTimeout, &times.etcdCallTimeout, &times.etcdViewTimeout, &times.probeTimeout, &times.probeInterval} {
		*limit *= stretch
	}
	bad := startBadNetwork(t, server.Address(), stretch*networkDelay)
	store.setPair("demo-etcd", m.ca)
	store.set("demo-kubeconfig", server.Kubeconfig(t, bad.address()))
	c, events := startConnections(t, store, times)
	awaitEvent(t, events, "connected", isConnected(c))
	look := func(what string) {
		t.Helper()
		start := time.Now()
		view, err := c.Etcd(t.Context(), demo, []string{"far"})
		if err != nil || len(view.HealthyVoters()) != 1 {
			t.Errorf("%s, after %s: %+v, %v", what, time.Since(start), view, err)
		}
		t.Logf("%s: %s", what, time.Since(start))
	}
	look("first view")
	look("second view")
	bad.takeAll((*proxiedConn).close)
	look("all connections closed")
	bad.freeze()
	look("all connections half open")
}
