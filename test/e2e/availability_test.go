// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/clients"
)

// maxGap is the longest time without an answer that a test accepts. The aim is a second, which make bench-upgrade measures;
// a test must also pass on a host that boots nodes at the same time.
const maxGap = 6 * time.Second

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

func startProbe(t *testing.T, name string, interval time.Duration, send func(context.Context) error) *probe {
	t.Helper()
	p := &probe{Probe: clients.StartProbe(t.Context(), interval, send), t: t, name: name}
	t.Cleanup(func() { p.Stop() })
	return p
}

// stopAndLog stops the probe and logs its result.
func (p *probe) stopAndLog() clients.Result {
	p.t.Helper()
	got := p.Stop()
	p.t.Logf("%s: %d requests, %d failed, %d of them by timeout, longest gap %.2f s %q",
		p.name, got.Requests, len(got.Failures), got.Timeouts, got.LongestGap.Seconds(), got.LongGaps)
	if p.sent != nil {
		p.t.Logf("%s: %d requests with retries", p.name, p.sent())
	}
	for i, failure := range got.Failures {
		if i == 10 {
			p.t.Logf("  and %d more", len(got.Failures)-i)
			break
		}
		p.t.Logf("  %s", failure)
	}
	return got
}

// expectAvailable stops the probe. It fails the test if a request failed, or after a gap longer than maxGap. Timeouts count
// as gaps only, because a host that boots a node may pause everything for a moment.
func (p *probe) expectAvailable() {
	p.t.Helper()
	got := p.stopAndLog()
	if got.Requests == 0 {
		p.t.Errorf("%s: no request was sent", p.name)
	}
	if failed := len(got.Failures) - got.Timeouts; failed > 0 {
		p.t.Errorf("%s: %d of %d requests failed; these and the timeouts:\n%s", p.name, failed, got.Requests, strings.Join(got.Failures, "\n"))
		if p.explain != nil {
			p.t.Log(p.explain())
		}
	}
	if got.LongestGap > maxGap {
		p.t.Errorf("%s: the longest gap is %.2f s; want at most %s", p.name, got.LongestGap.Seconds(), maxGap)
	}
}

// probeAPI sends ten requests a second to the cluster's endpoint, each over a new connection.
func (w *workloadCluster) probeAPI(t *testing.T) *probe {
	t.Helper()
	return w.startAPIProbe(t, "API, new connections", clients.Fresh)
}

// probeAPIConnection is probeAPI over one connection.
func (w *workloadCluster) probeAPIConnection(t *testing.T) *probe {
	t.Helper()
	return w.startAPIProbe(t, "API, one connection", clients.Kept)
}

func (w *workloadCluster) startAPIProbe(t *testing.T, name string, newClient func(kubeconfig string) (*clients.Client, error)) *probe {
	t.Helper()
	client, err := newClient(w.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	p := startProbe(t, name, 100*time.Millisecond, client.Get)
	p.sent = client.Sent
	p.explain = func() string {
		m := w.management
		return fmt.Sprintf("load balancer: %s", m.run(nil, "", "docker", "logs", "--timestamps", "--tail=100", m.docker.LoadBalancerName(w.key)))
	}
	return p
}
