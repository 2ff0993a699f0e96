// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/pem"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/test/eventually"
)

// One probe keeps its connection, the other opens one for each request.
func TestAPIProbes(t *testing.T) {
	var mu sync.Mutex
	var once sync.Once
	byConnection := map[string]int{}
	enough := make(chan struct{})
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if r.URL.Path != "/api/v1/namespaces/kube-system" {
			t.Errorf("request for %s", r.URL.Path)
		}
		byConnection[r.RemoteAddr]++
		if len(byConnection) >= 4 && slices.Max(slices.Collect(maps.Values(byConnection))) >= 4 {
			once.Do(func() { close(enough) })
		}
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	config := clientcmdapi.NewConfig()
	config.Clusters["c"] = &clientcmdapi.Cluster{Server: server.URL, CertificateAuthorityData: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})}
	config.Contexts["c"] = &clientcmdapi.Context{Cluster: "c"}
	config.CurrentContext = "c"
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*config, path); err != nil {
		t.Fatal(err)
	}
	probes, err := startAPIProbes(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-enough:
	case <-time.After(eventually.Limit):
		t.Error("want four connections, and four requests over one of them")
	}
	for i, got := range probes.stop() {
		if got.Requests == got.Timeouts || len(got.Failures) > got.Timeouts {
			t.Errorf("connection %s: %+v", connectionKinds[i].label, got)
		}
	}
	if _, err := startAPIProbes(t.Context(), filepath.Join(t.TempDir(), "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing kubeconfig returns %v", err)
	}
}
