// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/go-logr/logr"
	"k8s.io/client-go/tools/clientcmd"
)

// tunnel is an HTTP proxy that connects each client to the same server. requests counts the connections to name.
type tunnel struct {
	to, name string
	requests atomic.Int32
}

func (p *tunnel) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	if request.Method != http.MethodConnect || request.Host != p.name {
		http.Error(w, "unexpected request", http.StatusBadRequest)
		return
	}
	p.requests.Add(1)
	server, err := net.Dial("tcp", p.to)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer server.Close()
	client, _, err := w.(http.Hijacker).Hijack()
	if err != nil {
		return
	}
	defer client.Close()
	if _, err := io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n"); err != nil {
		return
	}
	go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
	_, _ = io.Copy(client, server)
}

// remoteKubeconfig returns a kubeconfig for a name that only a proxy can resolve.
func remoteKubeconfig(t *testing.T, server *fakeAPIServer, proxyURL string) []byte {
	t.Helper()
	config, err := clientcmd.Load(server.kubeconfig(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	cluster := config.Clusters["c"]
	cluster.Server, cluster.TLSServerName, cluster.ProxyURL = "https://cluster.invalid:6443", "example.com", proxyURL
	text, err := clientcmd.Write(*config)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Clusters behind a company's proxy are reached through HTTPS_PROXY, or through the proxy in their kubeconfig.
func TestConnectionThroughProxy(t *testing.T) {
	for name, inKubeconfig := range map[string]bool{"HTTPS_PROXY": false, "proxy-url": true} {
		t.Run(name, func(t *testing.T) {
			server := newFakeAPIServer(t)
			proxy := &tunnel{to: server.Listener.Addr().String(), name: "cluster.invalid:6443"}
			proxyServer := httptest.NewServer(proxy)
			t.Cleanup(proxyServer.Close)
			variable, field := proxyServer.URL, ""
			if inKubeconfig {
				variable, field = "http://127.0.0.1:1", proxyServer.URL
			}
			t.Setenv("HTTPS_PROXY", variable)
			t.Setenv("NO_PROXY", "")
			store := &secretStore{}
			store.set("demo-kubeconfig", remoteKubeconfig(t, server, field))
			c := New(Options{Secrets: store, Log: logr.Discard()})
			c.timing = fastTiming
			t.Cleanup(c.close)
			awaitEvent(t, c.Subscribe(t.Context()), "connected through the proxy", isConnected(c))
			if proxy.requests.Load() == 0 {
				t.Error("the proxy got no request")
			}
		})
	}
}

// The error appears in conditions, so it must not contain the password.
func TestInvalidProxyURL(t *testing.T) {
	server := newFakeAPIServer(t)
	for _, proxy := range []string{"http://user:secret/1@proxy:3128", "user:secret@proxy:3128", "ftp://user:secret@proxy"} {
		if _, err := RESTConfig(remoteKubeconfig(t, server, proxy)); err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "proxy-url") {
			t.Errorf("%s: error is %v", proxy, err)
		}
	}
}
