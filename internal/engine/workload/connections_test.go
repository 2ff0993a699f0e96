// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/test/eventually"
)

var demo = engine.Key{Namespace: "default", Name: "demo"}

// secretStore serves Secrets of a management cluster.
type secretStore struct {
	client.Reader
	mu     sync.Mutex
	values map[client.ObjectKey][]byte
	pairs  map[string]credentials.Pair
	reads  int
}

func (s *secretStore) readCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reads
}

// setPair stores a key pair as a Secret.
func (s *secretStore) setPair(name string, pair credentials.Pair) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pairs == nil {
		s.pairs = map[string]credentials.Pair{}
	}
	s.pairs[name] = pair
}

func (s *secretStore) set(name string, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values == nil {
		s.values = map[client.ObjectKey][]byte{}
	}
	s.values[client.ObjectKey{Namespace: "default", Name: name}] = value
}

func (s *secretStore) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads++
	value, ok := s.values[key]
	pair, isPair := s.pairs[key.Name]
	if !ok && !isPair {
		return apierrors.NewNotFound(schema.GroupResource{Resource: "secrets"}, key.Name)
	}
	secret := object.(*corev1.Secret)
	secret.Namespace, secret.Name = key.Namespace, key.Name
	switch {
	case isPair:
		secret.Data = map[string][]byte{credentials.CertKey: pair.Cert, credentials.KeyKey: pair.Key}
	case value != nil:
		secret.Data = map[string][]byte{"value": value}
	}
	return nil
}

// fastTiming shortens pauses to milliseconds. Its timeouts are long, so that only the tests of timeouts meet them.
var fastTiming = timing{
	retryInterval: 5 * time.Millisecond, maxRetryInterval: 20 * time.Millisecond, fastRetryPeriod: time.Minute, kubeconfigMaxAge: 50 * time.Millisecond, failedProbeInterval: 10 * time.Millisecond,
	probeInterval: 10 * time.Millisecond, probeTimeout: time.Minute,
	requestTimeout: time.Minute, syncTimeout: time.Minute,
	maxProbeFailures: 5, reconnectAfterFailures: 2, queriesPerSecond: 1000, burst: 1000,
	etcdDialTimeout: 30 * time.Second, etcdCallTimeout: 30 * time.Second, etcdViewTimeout: time.Minute, etcdMinWait: 30 * time.Second, etcdIdleTimeout: time.Hour,
}

func startConnections(t *testing.T, secrets *secretStore, timing timing) (*Connections, <-chan engine.WorkloadEvent) {
	t.Helper()
	c := New(Options{Secrets: secrets, Log: logr.Discard()})
	c.timing = timing
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- c.Start(ctx) }()
	events := c.Subscribe(ctx)
	t.Cleanup(func() {
		cancel()
		select {
		case err := <-done:
			if err != nil {
				t.Errorf("Start: %v", err)
			}
		case <-time.After(eventually.Limit):
			t.Error("Start did not return after its context ended")
		}
	})
	return c, events
}

// awaitEvent checks the condition only after each event, so it also tests that a change causes one.
func awaitEvent(t *testing.T, events <-chan engine.WorkloadEvent, what string, holds func() bool) {
	t.Helper()
	deadline := time.After(eventually.Limit)
	for !holds() {
		select {
		case <-events:
		case <-deadline:
			t.Fatalf("timeout: %s", what)
		}
	}
}

func isConnected(c *Connections) func() bool {
	return func() bool { _, err := c.Reader(context.Background(), demo); return err == nil }
}

func disconnectedWith(c *Connections, words string) func() bool {
	return func() bool {
		_, err := c.Reader(context.Background(), demo)
		return errors.Is(err, engine.ErrNotConnected) && strings.Contains(err.Error(), words)
	}
}

func linkOf(c *Connections) *link {
	there := c.connection(demo)
	there.mu.Lock()
	defer there.mu.Unlock()
	return there.link
}

func TestConnectWhenSecretIsCreated(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	server.putNode(newNode("a", "docker:////a"))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "the error names the missing Secret", disconnectedWith(c, "Secret default/demo-kubeconfig does not exist"))
	if probe := c.Probe(demo); probe.Connected || probe.Since.IsZero() || !probe.LastSuccess.IsZero() {
		t.Errorf("before connecting: %+v", probe)
	}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	awaitEvent(t, events, "connected", isConnected(c))
	if probe := c.Probe(demo); !probe.Connected || probe.LastSuccess.IsZero() || probe.Err != "" {
		t.Errorf("after connecting: %+v", probe)
	}
	reader, err := c.Reader(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	var found corev1.NodeList
	if err := reader.List(t.Context(), &found, client.MatchingFields{ProviderIDField: "docker:////a"}); err != nil || len(found.Items) != 1 || found.Items[0].Name != "a" {
		t.Fatalf("list by provider ID: %v, %d Nodes", err, len(found.Items))
	}
	if len(found.Items[0].Status.Images) != 0 {
		t.Error("the cache keeps the images of Nodes")
	}
	if err := reader.List(t.Context(), &found, client.MatchingFields{ProviderIDField: "docker:////b"}); err != nil || len(found.Items) != 0 {
		t.Fatalf("list by an unknown provider ID: %v, %d Nodes", err, len(found.Items))
	}
}

func TestConnectErrors(t *testing.T) {
	server := newFakeAPIServer(t)
	foreign := newTestCA(t).pem()
	closed := newFakeAPIServer(t)
	refusing := closed.kubeconfig(t, nil)
	closed.Close()
	for name, test := range map[string]struct {
		kubeconfig []byte
		words      []string
	}{
		"empty":          {[]byte(""), []string{"Secret default/demo-kubeconfig", "key value is missing or empty"}},
		"unparsable":     {[]byte("::: not yaml"), []string{"Secret default/demo-kubeconfig, key value", "parse kubeconfig"}},
		"no context":     {[]byte("apiVersion: v1\nkind: Config\n"), []string{"key value", "current-context"}},
		"bad token":      {[]byte(strings.Replace(string(server.kubeconfig(t, nil)), "secret-token", "other", 1)), []string{"401", "does not accept the credentials"}},
		"refused":        {refusing, []string{"connection refused"}},
		"runs a program": {[]byte(strings.Replace(string(server.kubeconfig(t, nil)), "token: secret-token", "exec: {apiVersion: client.authentication.k8s.io/v1, command: /bin/true, interactiveMode: Never}", 1)), []string{"key value", "running a program"}},
		"file":           {[]byte(strings.Replace(string(server.kubeconfig(t, nil)), "token: secret-token", "tokenFile: /etc/passwd", 1)), []string{"key value", "files"}},
		"foreign CA":     {server.kubeconfig(t, foreign), []string{"certificate signed by unknown authority"}},
	} {
		t.Run(name, func(t *testing.T) {
			store := &secretStore{}
			store.set("demo-kubeconfig", test.kubeconfig)
			c, events := startConnections(t, store, fastTiming)
			for _, words := range test.words {
				awaitEvent(t, events, words, disconnectedWith(c, words))
			}
			if err := c.Probe(demo).Err; strings.Contains(err, "secret-token") {
				t.Errorf("the error contains the token: %s", err)
			}
		})
	}
}

// The Secret is not read for each of the frequent attempts while a cluster starts.
func TestKubeconfigIsCachedBetweenAttempts(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	closed := newFakeAPIServer(t)
	refusing := closed.kubeconfig(t, nil)
	closed.Close()
	store.set("demo-kubeconfig", refusing)
	patient := fastTiming
	patient.kubeconfigMaxAge = 500 * time.Millisecond
	began := time.Now()
	c, events := startConnections(t, store, patient)
	awaitEvent(t, events, "the server refuses", disconnectedWith(c, "refused"))
	time.Sleep(300 * time.Millisecond) // about 60 attempts
	// A busy machine sleeps longer, and each kubeconfigMaxAge allows another read.
	if reads := store.readCount(); reads > 3+int(time.Since(began)/patient.kubeconfigMaxAge) {
		t.Errorf("the Secret was read %d times", reads)
	}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	awaitEvent(t, events, "connected with the new kubeconfig", isConnected(c))
}

func TestHangingServer(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	hang := make(chan struct{})
	server.setBlockUntil(hang)
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	hasty := fastTiming
	hasty.probeTimeout = 200 * time.Millisecond
	c, events := startConnections(t, store, hasty)
	awaitEvent(t, events, "the timeout is reported", disconnectedWith(c, "no answer within 200ms"))
	if _, err := c.Writer(t.Context(), demo); !errors.Is(err, engine.ErrNotConnected) {
		t.Errorf("Writer: %v", err)
	}
	server.setBlockUntil(nil)
	close(hang)
	awaitEvent(t, events, "connected once the server answers", isConnected(c))
}

func TestReconnect(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	server.putNode(newNode("a", "docker:////a"))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "connected", isConnected(c))
	server.setReadyzStatus(http.StatusInternalServerError)
	awaitEvent(t, events, "one failed probe is reported", func() bool { p := c.Probe(demo); return !p.Connected && strings.Contains(p.Err, "500") })
	// Callers get no client after the first failure, while the link and its cache stay until the fifth.
	eventually.True(t, "disconnected after five", func() bool { return linkOf(c) == nil && disconnectedWith(c, "500")() })
	server.removeNode("a")
	server.putNode(newNode("b", "docker:////b"))
	server.setReadyzStatus(0)
	awaitEvent(t, events, "reconnected", isConnected(c))
	reader, err := c.Reader(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	var list corev1.NodeList
	if err := reader.List(t.Context(), &list); err != nil || len(list.Items) != 1 || list.Items[0].Name != "b" {
		t.Fatalf("cache of the new connection: %v, %d Nodes", err, len(list.Items))
	}
}

func TestKubeconfigChanges(t *testing.T) {
	before, after, store := newFakeAPIServer(t), newFakeAPIServer(t), &secretStore{}
	before.putNode(newNode("old", "docker:////old"))
	after.putNode(newNode("new", "docker:////new"))
	store.set("demo-kubeconfig", before.kubeconfig(t, nil))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "connected", isConnected(c))
	store.set("demo-kubeconfig", after.kubeconfig(t, nil))
	before.setReadyzStatus(http.StatusInternalServerError)
	awaitEvent(t, events, "connected to the new server", func() bool {
		reader, err := c.Reader(t.Context(), demo)
		return err == nil && reader.Get(t.Context(), client.ObjectKey{Name: "new"}, &corev1.Node{}) == nil
	})
}

// After a failed probe no caller gets the connection, because it might hang. The connection stays and is
// available again after the next successful probe.
func TestNoClientWhileProbesFail(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	patient := fastTiming
	patient.maxProbeFailures, patient.reconnectAfterFailures = 1<<30, 1<<30
	c, events := startConnections(t, store, patient)
	awaitEvent(t, events, "connected", isConnected(c))
	before := linkOf(c)
	server.setReadyzStatus(http.StatusInternalServerError)
	awaitEvent(t, events, "unavailable, with the cause", disconnectedWith(c, "500"))
	if _, err := c.Writer(t.Context(), demo); !errors.Is(err, engine.ErrNotConnected) {
		t.Errorf("Writer: %v", err)
	}
	server.setReadyzStatus(0)
	awaitEvent(t, events, "available again", isConnected(c))
	if linkOf(c) != before {
		t.Error("the connection was replaced")
	}
}

func TestNodeEvents(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "connected", isConnected(c))
	next := func() engine.WorkloadEvent {
		t.Helper()
		for {
			select {
			case event := <-events:
				if event.Node != nil {
					return event
				}
			case <-time.After(eventually.Limit):
				t.Fatal("no event")
			}
		}
	}
	server.putNode(newNode("a", "docker:////a"))
	if event := next(); event.Cluster != demo || event.Node.Name != "a" {
		t.Fatalf("event %+v", event)
	}
	// A heartbeat causes no event; the change after it does.
	beat := newNode("a", "docker:////a")
	beat.Status.Images = nil
	server.putNode(beat)
	changed := newNode("a", "docker:////a")
	changed.Labels = map[string]string{"x": "y"}
	server.putNode(changed)
	if event := next(); event.Node.Labels["x"] != "y" {
		t.Fatalf("event for a heartbeat: %+v", event.Node)
	}
	server.removeNode("a")
	if event := next(); event.Node.Name != "a" {
		t.Fatalf("event %+v", event)
	}
	// The cache must not be behind the event.
	reader, err := c.Reader(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	if err := reader.Get(t.Context(), client.ObjectKey{Name: "a"}, &corev1.Node{}); !apierrors.IsNotFound(err) {
		t.Errorf("the cache still has the Node: %v", err)
	}
}

func TestForget(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "connected", isConnected(c))
	c.Forget(demo)
	c.mu.Lock()
	left := len(c.byCluster)
	c.mu.Unlock()
	if left != 0 {
		t.Errorf("%d connections after Forget", left)
	}
	awaitEvent(t, events, "reconnected on demand", isConnected(c))
}

func TestSubscribeSendsConnectedClusters(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "connected", isConnected(c))
	select {
	case event := <-c.Subscribe(t.Context()):
		if event.Cluster != demo || event.Node != nil {
			t.Errorf("event %+v", event)
		}
	case <-time.After(eventually.Limit):
		t.Fatal("no event")
	}
}

func TestBackoff(t *testing.T) {
	var b backoff
	now := time.Unix(0, 0)
	for _, step := range []struct{ after, want time.Duration }{
		{0, 500 * time.Millisecond},
		{time.Minute, 500 * time.Millisecond},
		{3 * time.Minute, 500 * time.Millisecond},
		{181 * time.Second, time.Second},
		{182 * time.Second, 2 * time.Second},
		{184 * time.Second, 4 * time.Second},
		{188 * time.Second, 8 * time.Second},
		{196 * time.Second, 10 * time.Second},
		{time.Hour, 10 * time.Second},
	} {
		if got := b.next(now.Add(step.after), defaultTiming); got != step.want {
			t.Errorf("after %s: delay = %s, want %s", step.after, got, step.want)
		}
	}
}

func TestBroadcasterKeepsNewestEventForSlowReaders(t *testing.T) {
	f := newBroadcaster()
	ctx, cancel := context.WithCancel(t.Context())
	out := f.subscribe(ctx, func() []engine.WorkloadEvent { return nil })
	const rounds = 1000
	for i := range rounds {
		a, b := newNode("a", "docker:////a"), newNode("b", "docker:////b")
		a.Generation, b.Generation = int64(i), int64(i)
		f.publish(engine.WorkloadEvent{Cluster: demo, Node: a})
		f.publish(engine.WorkloadEvent{Cluster: demo, Node: b})
	}
	replaced := newNode("b", "docker:////other")
	f.publish(engine.WorkloadEvent{Cluster: demo, Node: replaced})
	last, count := map[string]int64{}, 0
	for len(last) < 3 || last["docker:////a"] != rounds-1 || last["docker:////b"] != rounds-1 {
		select {
		case event := <-out:
			count++
			last[event.Node.Spec.ProviderID] = event.Node.Generation
		case <-time.After(eventually.Limit):
			t.Fatalf("the newest states are missing: %v", last)
		}
	}
	if count > 5 { // one per node, and those already sent when newer states came
		t.Errorf("got %d events for three nodes", count)
	}
	cancel()
	for range out {
	}
}

// testCA is a certificate authority.
type testCA struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

func newTestCA(t *testing.T) testCA {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(raw)
	if err != nil {
		t.Fatal(err)
	}
	return testCA{certificate, key}
}

func (c testCA) pem() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.certificate.Raw})
}

func (c testCA) serverCertificate(t *testing.T) *tls.Certificate {
	t.Helper()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "server"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, c.certificate, c.key.Public(), c.key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{raw}, PrivateKey: c.key}
}

// After the server gets a certificate of another CA, the connection fails with this cause and is restored when
// the Secret has the new CA.
func TestReconnectAfterCAChange(t *testing.T) {
	server, store := newFakeAPIServer(t), &secretStore{}
	before, after := newTestCA(t), newTestCA(t)
	server.setCertificate(before.serverCertificate(t))
	store.set("demo-kubeconfig", server.kubeconfig(t, before.pem()))
	c, events := startConnections(t, store, fastTiming)
	awaitEvent(t, events, "connected", isConnected(c))
	server.setCertificate(after.serverCertificate(t))
	server.CloseClientConnections()
	awaitEvent(t, events, "disconnected, with the cause", disconnectedWith(c, "certificate signed by unknown authority"))
	store.set("demo-kubeconfig", server.kubeconfig(t, after.pem()))
	awaitEvent(t, events, "connected with the new CA", isConnected(c))
}
