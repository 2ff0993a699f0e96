// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// hungTimeout is the time without a reconcile after which the agent is considered hung.
const hungTimeout = 12 * resyncInterval

// reconcileResult is the result of one reconcile.
type reconcileResult struct {
	Nodes          int // number of Node objects
	Tunnels        int // number of pod ranges behind the tunnel
	RouteChanges   int
	FilterChanges  int
	ConflistWrites int
	Problems       int // number of problems that users must fix
	Ready          bool
	Err            error
	Outage         string // a fault of the node that the agent cannot repair
	Silent         string // a node that does not answer through WireGuard, which may explain a failed check
	Suspicion      string // the recent loss of all peers, which explains a failed check
}

// health serves /healthz (the agent reconciles), /readyz (the network of this node is complete and works) and
// /metrics (Prometheus text format). /healthz succeeds while the API server is unreachable, because
// the network continues to work and a restart would not help.
type health struct {
	now func() time.Time

	mu            sync.Mutex
	started       time.Time
	lastReconcile time.Time // end of the last reconcile
	lastSuccess   time.Time
	totals        reconcileResult // sums of the counters; Nodes, Problems and Ready of the last reconcile
	reconciles    int
	failures      int
	failedCheck   string
}

func newHealth(now func() time.Time) *health { return &health{now: now, started: now()} }

// record stores the result of a reconcile.
func (h *health) record(at time.Time, r reconcileResult) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastReconcile = at
	h.reconciles++
	if r.Err != nil {
		h.failures++
	} else {
		h.lastSuccess = at
	}
	r.RouteChanges += h.totals.RouteChanges
	r.FilterChanges += h.totals.FilterChanges
	r.ConflistWrites += h.totals.ConflistWrites
	h.totals = r
}

// report takes the verdict of the checker.
func (h *health) report(problem string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failedCheck = problem
}

func (h *health) outage() string {
	if h.failedCheck != "" && h.totals.Suspicion != "" {
		return cmp.Or(h.totals.Outage, h.totals.Suspicion)
	}
	if h.totals.Outage == "" && h.failedCheck != "" && h.totals.Silent != "" {
		return h.failedCheck + " (" + h.totals.Silent + ")"
	}
	return cmp.Or(h.totals.Outage, h.failedCheck)
}

// handler returns the handler of the three paths.
func (h *health) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		h.mu.Lock()
		defer h.mu.Unlock()
		// Before the first reconcile, the agent can wait for the API server for any time.
		if !h.lastReconcile.IsZero() && h.now().Sub(h.lastReconcile) > hungTimeout {
			http.Error(w, fmt.Sprintf("no reconcile for %s", h.now().Sub(h.lastReconcile).Round(time.Second)), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		h.mu.Lock()
		defer h.mu.Unlock()
		switch {
		case h.totals.Ready && h.outage() != "":
			http.Error(w, h.outage(), http.StatusServiceUnavailable)
		case h.totals.Ready:
			fmt.Fprintln(w, "ok")
		case h.totals.Err != nil:
			http.Error(w, h.totals.Err.Error(), http.StatusServiceUnavailable)
		case h.lastReconcile.IsZero():
			http.Error(w, "the Node objects have not been read yet", http.StatusServiceUnavailable)
		default:
			http.Error(w, "this node has no pod CIDR yet", http.StatusServiceUnavailable)
		}
	})
	mux.HandleFunc("GET /metrics", h.metrics)
	return mux
}

func (h *health) metrics(w http.ResponseWriter, _ *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	ready := 0
	if h.totals.Ready && h.outage() == "" {
		ready = 1
	}
	lastSuccess := 0.0
	if !h.lastSuccess.IsZero() {
		lastSuccess = float64(h.lastSuccess.UnixMilli()) / 1000
	}
	for _, m := range []struct {
		name, kind, help string
		value            any
	}{
		{"slipway_network_ready", "gauge", "Whether this node's pod network is complete.", ready},
		{"slipway_network_nodes", "gauge", "Number of Node objects in the last reconcile.", h.totals.Nodes},
		{"slipway_network_tunneled_ranges", "gauge", "Number of pod ranges that this node reaches through the tunnel.", h.totals.Tunnels},
		{"slipway_network_problems", "gauge", "Number of problems that users must fix. The log describes them.", h.totals.Problems},
		{"slipway_network_passes_total", "counter", "Number of reconciles.", h.reconciles},
		{"slipway_network_pass_failures_total", "counter", "Number of reconciles with an error.", h.failures},
		{"slipway_network_route_changes_total", "counter", "Number of routes that were added, replaced or deleted.", h.totals.RouteChanges},
		{"slipway_network_filter_writes_total", "counter", "Number of changes to the packet filter.", h.totals.FilterChanges},
		{"slipway_network_config_writes_total", "counter", "Number of changes to the CNI configuration.", h.totals.ConflistWrites},
		{"slipway_network_last_success_timestamp_seconds", "gauge", "End of the last reconcile without an error.", lastSuccess},
	} {
		fmt.Fprintf(w, "# HELP %s %s\n# TYPE %s %s\n%s %v\n", m.name, m.help, m.name, m.kind, m.name, m.value)
	}
}
