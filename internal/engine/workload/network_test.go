// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload/workloadtest"
)

// networkDelay is the delay in each direction.
const networkDelay = 300 * time.Millisecond

// directClient returns a client without the bad network, once the server answers.
func directClient(t *testing.T, server *workloadtest.Server) client.Client {
	t.Helper()
	config, err := RESTConfig(server.Kubeconfig())
	if err != nil {
		t.Fatal(err)
	}
	writes, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !waitFor(contextWithTimeout(t, 2*time.Minute), func() bool {
		err = writes.Get(t.Context(), client.ObjectKey{Name: metav1.NamespaceDefault}, &corev1.Namespace{})
		return err == nil
	}) {
		t.Fatal(err)
	}
	return writes
}

// checkNodeUpdate changes the Node and waits until the cache shows it.
func checkNodeUpdate(t *testing.T, c *Connections, events <-chan engine.WorkloadEvent, nodes client.Client, number string, limit time.Duration) time.Duration {
	t.Helper()
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"labels": map[string]string{"round": number}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := nodes.Patch(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}}, client.RawPatch(types.MergePatchType, patch)); err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	eventuallyWithin(t, limit, events, "update of the Node, number "+number, func() bool {
		reads, err := c.Reader(t.Context(), demo)
		node := &corev1.Node{}
		return err == nil && reads.Get(t.Context(), client.ObjectKey{Name: "a"}, node) == nil && node.Labels["round"] == number
	})
	return time.Since(start)
}

// readWithin reads from the server until it answers.
func readWithin(t *testing.T, c *Connections, limit time.Duration) time.Duration {
	t.Helper()
	start := time.Now()
	var err error
	if !waitFor(contextWithTimeout(t, limit), func() bool {
		var reads client.Reader
		if reads, err = c.Reader(t.Context(), demo); err == nil {
			err = reads.Get(t.Context(), client.ObjectKey{Name: metav1.NamespaceSystem}, &corev1.Namespace{})
		}
		return err == nil
	}) {
		t.Fatalf("no successful read within %s: %v", limit, err)
	}
	return time.Since(start)
}

// Connections must work with a delay of 300 ms and with connections that break every few seconds, and must
// detect half-open ones.
func TestBadNetwork(t *testing.T) {
	server, store := workloadtest.Start(t), &secretStore{}
	nodes := directClient(t, server)
	if err := nodes.Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}}); err != nil {
		t.Fatal(err)
	}
	bad := startBadNetwork(t, server.Address(), networkDelay)
	store.set("demo-kubeconfig", server.KubeconfigFor(bad.address()))
	c, events := startConnections(t, store, defaultTiming)
	start := time.Now()
	eventuallyWithin(t, 20*time.Second, events, "connected", isConnected(c))
	t.Logf("connected after %s", time.Since(start))
	t.Logf("delay: update visible after %s, read took %s", checkNodeUpdate(t, c, events, nodes, "delayed", 5*time.Second), readWithin(t, c, 10*time.Second))

	const seed = 3
	bad.limitLifetime(seed, time.Second, 6*time.Second)
	bad.takeAll((*proxiedConn).close)
	var slowestChange, slowestRead time.Duration
	before := bad.connectionCount()
	for i := range 12 {
		slowestChange = max(slowestChange, checkNodeUpdate(t, c, events, nodes, fmt.Sprint(i), 20*time.Second))
		slowestRead = max(slowestRead, readWithin(t, c, 20*time.Second))
	}
	bad.limitLifetime(0, 0, 1)
	t.Logf("breaks with seed %d, %d connections: slowest update visible after %s, slowest read took %s", seed, bad.connectionCount()-before, slowestChange, slowestRead)

	bad.takeAll((*proxiedConn).close)
	readWithin(t, c, 20*time.Second)
	checkNodeUpdate(t, c, events, nodes, "mended", 40*time.Second)
	bad.freeze()
	start = time.Now()
	eventuallyWithin(t, 20*time.Second, events, "the half-open connection is detected", func() bool { return !c.Probe(demo).Connected })
	t.Logf("half open: detected after %s", time.Since(start))
	eventuallyWithin(t, 20*time.Second, events, "reconnected", isConnected(c))
	t.Logf("half open: reconnected after %s", time.Since(start))
	t.Logf("half open: update visible after another %s", checkNodeUpdate(t, c, events, nodes, "thawed", 40*time.Second))
}

// A probe that times out closes its TCP connection, so that the next probe uses another. The link stays.
func TestHalfOpenConnectionIsClosed(t *testing.T) {
	server, store := startFakeAPIServer(t, true), &secretStore{}
	bad := startBadNetwork(t, server.Listener.Addr().String(), 0)
	store.set("demo-kubeconfig", bytes.ReplaceAll(server.kubeconfig(t, nil), []byte(server.URL), []byte("https://"+bad.address())))
	server.putNode(newNode("a", "docker:////a"))
	patient := fastTiming
	patient.maxProbeFailures, patient.reconnectAfterFailures = 1<<30, 1<<30
	c, events := startConnections(t, store, patient)
	eventually(t, events, "connected", isConnected(c))
	before := c.connection(demo).link
	for range 3 {
		crossings := bad.connectionCount()
		bad.freeze()
		if !waitFor(contextWithTimeout(t, 20*time.Second), func() bool { return bad.connectionCount() > crossings && isConnected(c)() }) {
			t.Fatalf("no new TCP connection: %+v", c.Probe(demo))
		}
	}
	if c.connection(demo).link != before {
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
	c, events := startConnections(t, store, defaultTiming)
	other := engine.Key{Namespace: "default", Name: "hanging"}
	start := time.Now()
	for range 100 {
		_, err := c.Reader(t.Context(), other)
		_, etcdErr := c.Etcd(t.Context(), other, []string{"a"})
		_, expiryErr := c.CertificateExpiry(t.Context(), other, "a")
		if err == nil || etcdErr == nil || expiryErr == nil {
			t.Fatalf("connected to a hanging cluster: %v, %v, %v", err, etcdErr, expiryErr)
		}
	}
	if took := time.Since(start); took > time.Second {
		t.Errorf("300 calls took %s", took)
	}
	eventually(t, events, "connected to the other cluster", isConnected(c))
	if took := time.Since(start); took > 10*time.Second {
		t.Errorf("connecting to the other cluster took %s", took)
	}
}

// A view stays within its timeout with a delay of 300 ms, and replaces closed and half-open sessions.
func TestEtcdOverBadNetwork(t *testing.T) {
	server, store := workloadtest.Start(t), &secretStore{}
	m := startEtcdMembers(t, "a")
	k := startFakeKubelet(t, map[string]string{"etcd-a:2379": fmt.Sprintf("127.0.0.1:%d", m.byName["a"].clientPort)})
	createPods(t, directClient(t, server), k, map[string][]string{"etcd-a": nil})
	bad := startBadNetwork(t, server.Address(), networkDelay)
	store.setPair("demo-etcd", m.ca)
	store.set("demo-kubeconfig", server.KubeconfigFor(bad.address()))
	c, events := startConnections(t, store, defaultTiming)
	eventuallyWithin(t, 20*time.Second, events, "connected", isConnected(c))
	look := func(what string) {
		t.Helper()
		start := time.Now()
		view, err := c.Etcd(t.Context(), demo, []string{"a"})
		if err != nil || len(view.HealthyVoters()) != 1 || time.Since(start) > 8*time.Second {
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
