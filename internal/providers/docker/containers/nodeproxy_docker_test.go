// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/proxies"
)

// recordingProxy records the hosts of requests and refuses them.
type recordingProxy struct {
	mu    sync.Mutex
	hosts []string
	// credentials is the header of the last request.
	credentials string
}

func (p *recordingProxy) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hosts, p.credentials = append(p.hosts, request.Host), request.Header.Get("Proxy-Authorization")
	w.WriteHeader(http.StatusForbidden)
}

func (p *recordingProxy) recorded() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(p.hosts)))
}

// serveOn serves on the host's address on the network.
func serveOn(t *testing.T, network Network, handler http.Handler) (port string) {
	t.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(network.Gateway.String(), "0"))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	_, port, _ = net.SplitHostPort(listener.Addr().String())
	return port
}

// Nodes pull images through the proxy, and nothing meant for the cluster passes it.
func TestProxyInDocker(t *testing.T) {
	c := newTestClient(t)
	network, err := ensureNetwork(t, c)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &recordingProxy{}
	port := serveOn(t, network, proxy)
	address := "http://user:p%40ss@127.0.0.1:" + port
	setProxyVariables(t, map[string]string{"HTTP_PROXY": address, "HTTPS_PROXY": address, "NO_PROXY": "direct.invalid"})
	spec := testSpec("node")
	spec.NoProxy = []string{"10.96.0.0/16", ".svc"}
	node := newTestNodeOf(t, c, spec)

	server := net.JoinHostPort(network.Gateway.String(), serveOn(t, network, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("OK")) })))
	// Names of the cluster resolve without a DNS server.
	runInNode(t, c, node, "echo 10.96.1.2 registry.default.svc direct.invalid >>/etc/hosts")
	pull := func(registry string) {
		runInNode(t, c, node, "timeout 5 ctr -n k8s.io images pull "+registry+"/app:1 || true")
	}
	for _, registry := range []string{"10.96.1.1", "registry.default.svc", "direct.invalid", node.Name + ":5000", server} {
		pull(registry)
	}
	if hosts := proxy.recorded(); len(hosts) > 0 {
		t.Errorf("registries of the cluster are contacted through the proxy: %v", hosts)
	}
	pull("registry.invalid")
	if hosts := proxy.recorded(); !slices.Equal(hosts, []string{"registry.invalid:443"}) || proxy.credentials == "" {
		t.Errorf("after a pull from registry.invalid the proxy has recorded %v with credentials %q", hosts, proxy.credentials)
	}
	if environment := runInNode(t, c, node, "env; cat /proc/1/environ; systemctl show containerd; stat -c %a "+nodeProxyVariablesPath); strings.Contains(environment, "p%40ss") || !strings.HasSuffix(environment, "600") {
		t.Errorf("other users of the node can read the password: %s", environment)
	}

	// This process connects to servers on the network directly.
	direct := http.Client{Transport: &http.Transport{Proxy: proxies.ForServer("http://" + server), DisableKeepAlives: true}}
	if response, err := direct.Get("http://" + server); err != nil || response.StatusCode != http.StatusOK {
		t.Errorf("a server on the network: %+v, %v", response, err)
	} else {
		_ = response.Body.Close()
	}
	engine, err := client.New(proxies.EngineOptions("tcp://" + server)...)
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	if _, err := engine.Ping(t.Context(), client.PingOptions{}); err != nil {
		t.Errorf("an engine on the network: %v", err)
	}
	if hosts := proxy.recorded(); len(hosts) != 1 {
		t.Errorf("connections of this process pass through the proxy: %v", hosts)
	}
}
