// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"bytes"
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
)

// settledCluster is a cache with a Cluster whose Machines are ready.
type settledCluster struct {
	cache.Cache
	rollingOut atomic.Bool
	reads      atomic.Int32
}

func (s *settledCluster) Get(_ context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	s.reads.Add(1)
	status := &object.(*clusterv1.Cluster).Status
	for name, is := range map[string]bool{"Available": true, "ControlPlaneMachinesReady": true, "WorkerMachinesReady": true, "RollingOut": s.rollingOut.Load()} {
		if is {
			status.Conditions = append(status.Conditions, metav1.Condition{Type: name, Status: metav1.ConditionTrue})
		}
	}
	return nil
}

type settledTest struct {
	*Connections
	cluster settledCluster
	server  *fakeAPIServer
	network *badNetwork
}

func connectSettled(t *testing.T, http2 bool, change func(*timing)) *settledTest {
	s, store := &settledTest{server: startFakeAPIServer(t, http2)}, &secretStore{}
	s.network = startBadNetwork(t, s.server.Listener.Addr().String(), 0)
	store.set("demo-kubeconfig", bytes.ReplaceAll(s.server.kubeconfig(t, nil), []byte(s.server.URL), []byte("https://"+s.network.address())))
	s.Connections = New(Options{Secrets: store, Clusters: &s.cluster, Log: logr.Discard()})
	s.timing = fastTiming
	s.timing.settledProbeInterval = time.Hour
	change(&s.timing)
	t.Cleanup(s.close)
	eventually.True(t, "connected", isConnected(s.Connections))
	return s
}

// awaitNoProbes waits for several turns without a probe. Each turn reads the Cluster a few times.
func (s *settledTest) awaitNoProbes(t *testing.T) {
	t.Helper()
	probes, reads := s.server.probes.Load(), s.cluster.reads.Load()
	eventually.True(t, "the watch replaces the probe", func() bool {
		if now := s.server.probes.Load(); now != probes {
			probes, reads = now, s.cluster.reads.Load()
		}
		return s.cluster.reads.Load() > reads+30 && s.Probe(demo).Connected
	})
}

func (s *settledTest) awaitError(t *testing.T, text string) {
	t.Helper()
	eventually.True(t, "the error has "+text, func() bool { return strings.Contains(s.Probe(demo).Err, text) })
}

func TestSettledClusterFails(t *testing.T) {
	t.Setenv("HTTP2_READ_IDLE_TIMEOUT_SECONDS", "0") // the pings of client-go would end the watch too
	t.Run("silent connection", func(t *testing.T) {
		s := connectSettled(t, true, func(times *timing) { times.probeTimeout = time.Second })
		s.awaitNoProbes(t)
		before := s.Probe(demo).ReachableSince
		s.network.freeze()
		// A new connection works, so the outage shows only if the ping counts without a further probe.
		eventually.True(t, "an outage has ended", func() bool { return s.Probe(demo).ReachableSince.After(before) })
	})
	for name, cause := range map[string]func(*settledTest){
		"closed connection": func(s *settledTest) { s.network.takeAll((*proxiedConn).close) },
		"rollout":           func(s *settledTest) { s.cluster.rollingOut.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			s := connectSettled(t, true, func(*timing) {})
			s.awaitNoProbes(t)
			s.server.setReadyzStatus(http.StatusInternalServerError)
			cause(s)
			s.awaitError(t, "Internal Server Error")
		})
	}
	t.Run("only pings work", func(t *testing.T) {
		s := connectSettled(t, true, func(times *timing) { times.settledProbeInterval = 3 * times.probeInterval })
		eventually.True(t, "probes continue", func() bool { return s.server.probes.Load() > 10 })
		s.server.setReadyzStatus(http.StatusInternalServerError)
		s.awaitError(t, "Internal Server Error")
	})
	t.Run("HTTP/1 has no pings", func(t *testing.T) {
		s := connectSettled(t, false, func(*timing) {})
		eventually.True(t, "probes continue", func() bool { return s.server.probes.Load() > 20 })
	})
}

func TestLimitsOfSettledClusters(t *testing.T) {
	transport := &http.Transport{}
	wrapped, err := rest.HTTPWrappersForConfig(&rest.Config{UserAgent: "slipway", BearerToken: "token"}, transport)
	if err != nil {
		t.Fatal(err)
	}
	newLiveWatch(wrapped, defaultTiming)
	if got := transport.HTTP2.SendPingTimeout + transport.HTTP2.PingTimeout; got > 15*time.Second {
		t.Errorf("a silent connection fails after %s", got)
	}
	if gap := defaultTiming.settledProbeInterval + defaultTiming.probeTimeout; gap >= maxAnswerGap {
		t.Errorf("%s between two probes would count as an outage", gap)
	}
}

func TestSettledClusterKeepsEtcdConnections(t *testing.T) {
	t.Parallel()
	m, s := startEtcdMembers(t, "a"), &settledCluster{}
	template := m.connect()
	c := New(Options{Secrets: template.options.Secrets, Clusters: s, Log: logr.Discard()})
	c.timing, c.newPodDialer = fastTiming, template.newPodDialer
	c.timing.etcdIdleTimeout, c.timing.etcdKeepTime = 200*time.Millisecond, time.Hour
	t.Cleanup(c.close)
	eventually.True(t, "connected", isConnected(c))
	clients := linkOf(c).etcd
	look := func(kept int64) *etcdClient {
		t.Helper()
		m.waitForView(c, "it is healthy", hasHealthyMembers(1), "a")
		eventually.True(t, "the connection is kept or closed", func() bool { return c.openEtcdClients.Load() == 0 && c.keptEtcdClients.Load() == kept })
		clients.mu.Lock()
		defer clients.mu.Unlock()
		return clients.byNode["a"].client
	}
	first := look(1)
	if look(1) != first {
		t.Error("the second view has opened a connection")
	}
	first.Client.Close()
	if view, err := c.Etcd(t.Context(), demo, []string{"a"}); err != nil || len(view.HealthyVoters()) != 1 {
		t.Errorf("after the kept connection broke: %+v, %v", view, err)
	}
	s.rollingOut.Store(true)
	look(0)
	s.rollingOut.Store(false)
	c.keptEtcdClients.Store(maxKeptEtcdClients)
	if look(maxKeptEtcdClients) != nil {
		t.Error("a connection above the limit is kept")
	}
}
