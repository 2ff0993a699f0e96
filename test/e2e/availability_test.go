// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/clients"
	"github.com/slipway-project/slipway/test/long"
)

// TestSurvival takes one cluster through kills of the management process and of its machines, a recovery and an update in place.
// It is the longest story, so it stands in the first file, and starts first.
func TestSurvival(t *testing.T) {
	k := newKillTest(t)
	// A step that runs alone creates the cluster without kills.
	cluster := lazily(func() *workloadCluster {
		if _, err := k.getObject("Cluster", k.key); err != nil {
			k.createCluster()
		}
		return k.waitForCluster(k.key, 1, 1)
	})
	withSnapshots := lazily(func() *restoreTest {
		k.mustKubectl(fmt.Sprintf(healthChecks, k.key.Name), "apply", "-f", "-")
		return cluster().addSnapshots(k.folderStore(), 1)
	})

	k.stage("killed during the creation", k.testCreation)
	k.stage("killed while scaling", func(t *testing.T) {
		long.Case(t)
		k.testScaling(cluster())
	})
	k.stopWatching() // it would take processor time from the other steps
	k.stage("availability", func(t *testing.T) { cluster().testAvailability(t) })
	t.Parallel() // only now, because three control planes need both cores of a small machine
	k.step("settled", func(t *testing.T) { cluster().testSettled(t) })
	k.step("safe defaults", func(t *testing.T) { cluster().testSafeDefaults(t) })
	k.step("personal", func(t *testing.T) { cluster().testPersonal(t) })
	k.stage("recovery", func(t *testing.T) { withSnapshots().testRecover(t) })
	k.stage("update in place", func(t *testing.T) { withSnapshots().testInPlace(t) })
	cluster()
	k.testDeletion()
}

// stalledFor is the time without an answer after which a server counts as down. Shorter gaps depend on the machine, so tests only
// log them; make bench-upgrade measures them.
const stalledFor = time.Minute

// probe measures the availability of a server while a test changes its cluster.
type probe struct {
	*clients.Probe
	t    *testing.T
	name string
	// sent counts all requests of a client that retries; nil if it does not.
	sent func() int
	// explain returns logs that show why requests failed; nil if there are none.
	explain func() string
}

func startProbe(t *testing.T, name string, interval, timeout time.Duration, send func(context.Context) error) *probe {
	t.Helper()
	p := &probe{Probe: clients.StartProbe(t.Context(), interval, timeout, send), t: t, name: name}
	t.Cleanup(func() { p.Stop() })
	return p
}

// stopAndLog stops the probe and logs its result.
func (p *probe) stopAndLog() clients.Result {
	p.t.Helper()
	got := p.Stop()
	logf(p.t, "%s: %d requests, %d failed, %d of them by timeout, longest gap %.2f s %q",
		p.name, got.Requests, len(got.Failures), got.Timeouts, got.LongestGap.Seconds(), got.LongGaps)
	if p.sent != nil {
		logf(p.t, "%s: %d requests with retries", p.name, p.sent())
	}
	for i, failure := range got.Failures {
		if i == 10 {
			logf(p.t, "  and %d more", len(got.Failures)-i)
			break
		}
		logf(p.t, "  %s", failure)
	}
	return got
}

// expectAvailable stops the probe. It fails the test if a request failed, or if the server stalled. Timeouts count as gaps
// only, because a host that boots a node may pause everything for a moment.
func (p *probe) expectAvailable() {
	p.t.Helper()
	got := p.stopAndLog()
	if got.Requests == 0 {
		p.t.Errorf("%s: no request was sent", p.name)
	}
	if failed := len(got.Failures) - got.Timeouts; failed > 0 {
		p.t.Errorf("%s: %d of %d requests failed; these and the timeouts:\n%s", p.name, failed, got.Requests, strings.Join(got.Failures, "\n"))
		if p.explain != nil {
			logf(p.t, "%s", p.explain())
		}
	}
	if got.LongestGap > stalledFor || got.Timeouts == got.Requests {
		p.t.Errorf("%s: no answer for %.0f s", p.name, got.LongestGap.Seconds())
	}
}

// probeAPI sends ten requests a second to the cluster's endpoint, each over a new connection.
func (w *workloadCluster) probeAPI(t *testing.T) *probe {
	t.Helper()
	return w.startAPIProbe(t, "API, new connections", clients.Timeout, clients.Fresh)
}

// probeAPIConnection is probeAPI over one connection.
func (w *workloadCluster) probeAPIConnection(t *testing.T) *probe {
	t.Helper()
	return w.startAPIProbe(t, "API, one connection", clients.Timeout, clients.Kept)
}

// expectAllAnswered sends requests in both ways until the result is called, which fails the test unless each has its answer.
func (w *workloadCluster) expectAllAnswered(t *testing.T) (stop func()) {
	t.Helper()
	probes := []*probe{w.startAPIProbe(t, "API, new connections", stalledFor, clients.Fresh), w.startAPIProbe(t, "API, one connection", stalledFor, clients.Kept)}
	return func() {
		t.Helper()
		for _, probe := range probes {
			if got := probe.stopAndLog(); got.Requests == 0 || len(got.Failures) > 0 {
				t.Errorf("%s: %d of %d requests failed, first %q", probe.name, len(got.Failures), got.Requests, got.Failures[:min(2, len(got.Failures))])
				logf(t, "%s", probe.explain())
			}
		}
	}
}

func (w *workloadCluster) startAPIProbe(t *testing.T, name string, timeout time.Duration, newClient func(string) (*clients.Client, error)) *probe {
	t.Helper()
	client, err := newClient(w.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	p := startProbe(t, name, 100*time.Millisecond, timeout, client.Get)
	p.sent = client.Sent
	p.explain = func() string {
		m := w.management
		return fmt.Sprintf("load balancer: %s", m.run(nil, "", "docker", "logs", "--timestamps", "--tail=100", m.docker.LoadBalancerName(w.key)))
	}
	return p
}
