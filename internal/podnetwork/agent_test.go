// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestParseOptions(t *testing.T) {
	dir := t.TempDir()
	none := func(string) string { return "" }
	for want, args := range map[string][]string{
		"the node's name is unknown": {"--cni-config-dir", dir},
		"is not a directory":         {"--node-name", "one", "--cni-config-dir", filepath.Join(dir, "absent")},
		"unexpected argument":        {"--node-name", "one", "--cni-config-dir", dir, "more"},
	} {
		if _, err := parseOptions(args, none, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v; want %q", args, err, want)
		}
	}
	o, err := parseOptions([]string{"--cni-config-dir", dir}, func(string) string { return "one" }, io.Discard)
	if err != nil || o.nodeName != "one" {
		t.Errorf("node name from the environment: got %q, %v", o.nodeName, err)
	}
}

// TestWaiting verifies that an agent without a pod CIDR is alive but not ready, and logs the likely
// cause once a minute.
func TestWaiting(t *testing.T) {
	var log strings.Builder
	now := time.Unix(1000, 0)
	h := newHealth(func() time.Time { return now })
	a := &agent{
		self: "absent", log: slog.New(slog.NewTextHandler(&log, nil)), health: h,
		nodes: func() ([]node, []string) { return []node{testNode("one", 1, "", "")}, nil },
	}
	for range 13 {
		if err := a.reconcile(now); err != nil {
			t.Fatal(err)
		}
		now = now.Add(resyncInterval)
	}
	if n := strings.Count(log.String(), "no Node object is named absent"); n != 2 {
		t.Errorf("the cause was logged %d times in two minutes; want 2:\n%s", n, log.String())
	}
	for path, want := range map[string]int{"/healthz": 200, "/readyz": 503, "/metrics": 200} {
		w := httptest.NewRecorder()
		h.handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		if w.Code != want {
			t.Errorf("%s: got %d %s; want %d", path, w.Code, w.Body, want)
		}
	}
	now = now.Add(2 * hungTimeout)
	w := httptest.NewRecorder()
	h.handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/healthz", nil))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("/healthz while the loop hangs: got %d", w.Code)
	}
}
