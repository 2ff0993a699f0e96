// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// cluster has one ConfigMap, which its kubeadm resets.
type cluster struct {
	node.Linux
	config atomic.Value
	output string
}

func (c *cluster) Exec(context.Context, []string, ...string) (string, error) {
	c.config.Store("default")
	return c.output, nil
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if patch, _ := io.ReadAll(r.Body); len(patch) > 0 {
		c.config.Store(string(patch))
	} else if c.config.Load() == "" {
		w.WriteHeader(http.StatusNotFound)
	}
	fmt.Fprint(w, c.config.Load())
}

func TestAddonKeepsItsConfiguration(t *testing.T) {
	const own = `{"data":{"Corefile":"forward . 192.0.2.1"}}`
	c := &cluster{}
	server := httptest.NewTLSServer(c)
	defer server.Close()
	key, _ := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	n := &node.Node{Tree: undo.Tree{Root: t.TempDir()}, System: c}
	n.Store("/crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	n.Store("/key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	n.Store(kubeapi.AdminConfig, "clusters: [{cluster: {server: '"+server.URL+"', certificate-authority: /crt}}]\n"+
		"users: [{user: {client-certificate: /crt, client-key: /key}}]")
	for before, want := range map[string]string{own: own, "": "default"} {
		c.config.Store(before)
		if ReinstallAddon(n, "coredns"); !n.OK() || c.config.Load() != want {
			t.Fatalf("the ConfigMap is %q, want %q: %v", c.config.Load(), want, n.Err)
		}
	}
	c.config.Store(own)
	c.output = "[upgrade/addon] Skipping the addon/coredns phase."
	if ReinstallAddon(n, "coredns"); n.OK() {
		t.Error("a skipped phase counts as a success")
	}
}
