// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
)

func TestFailedStaticPodsAreReported(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var watches, failures atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if w.Header().Set("Content-Type", "application/json"); watches.Add(1) > 1 {
			stop()
			return
		}
		for _, event := range [][]any{{"ADDED", "False"}, {"MODIFIED", "True"}, {"MODIFIED", "False"}, {"MODIFIED", "True"}, {"DELETED", "True"}} {
			fmt.Fprintf(w, `{"type":%q,"object":{"apiVersion":"v1","kind":"Pod","status":{"conditions":[{"type":"Ready","status":%q}]}}}`, event...)
		}
	}))
	defer server.Close()
	(&link{config: &rest.Config{Host: server.URL}, httpClient: server.Client(), running: ctx}).watchStaticPods(func() { failures.Add(1) })
	if failures.Load() != 2 {
		t.Errorf("%d reports, want 2", failures.Load())
	}
}
