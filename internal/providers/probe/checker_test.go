// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// startServer returns a server on loopback, with or without TLS.
func startServer(t *testing.T, secure bool, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // handshakes are abandoned
	if secure {
		server.StartTLS()
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	return server
}

// serveEngine is a container engine with the load balancer of cluster team/demo of the management cluster "source".
func serveEngine(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Api-Version", "1.47")
	filters, body := r.URL.Query().Get("filters"), "{}"
	switch path := r.URL.Path; {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.WriteHeader(http.StatusMethodNotAllowed)
	case strings.HasSuffix(path, "/containers/json"):
		body = "[]"
		if strings.Contains(filters, containers.LabelManagementCluster+"=source") && strings.Contains(filters, containers.LabelCluster+"=team/demo") {
			body = `[{"Id": "balancer"}]`
		}
	case strings.HasSuffix(path, "/containers/balancer/json"):
		body = `{"Id": "balancer"}`
	case strings.Contains(path, "/containers/"):
		w.WriteHeader(http.StatusNotFound)
	}
	_, _ = fmt.Fprint(w, body)
}

func TestCheck(t *testing.T) {
	open := startServer(t, true, func(http.ResponseWriter, *http.Request) { t.Error("the probe has sent a request") }).Listener.Addr().String()
	connector := func(host string) *containers.Connector {
		return containers.NewConnector(containers.Options{Host: host, ManagementID: "target"})
	}
	all := map[Provider]bool{Docker: true, Hosts: true, Memory: true}
	working := Checker{Enabled: all, Docker: connector("tcp://" + startServer(t, false, serveEngine).Listener.Addr().String())}
	noEngine := Checker{Enabled: all, Docker: connector("unix://" + filepath.Join(t.TempDir(), "none.sock"))}
	docker := func(id string) Question {
		return Question{Namespace: "team", Name: "demo", Provider: Docker, LoadBalancer: true, ManagementID: id, Endpoint: open}
	}
	for name, test := range map[string]struct {
		checker  Checker
		question Question
		want     string
	}{
		"another provider":     {Checker{}, Question{Endpoint: open}, ""},
		"no way to connect":    {Checker{}, Question{Endpoint: "127.0.0.1:99999"}, "do not reach its endpoint 127.0.0.1:99999"},
		"memory":               {working, Question{Provider: Memory}, ""},
		"memory is off":        {Checker{}, Question{Provider: Memory}, "--in-memory-clusters"},
		"hosts are off":        {Checker{}, Question{Provider: Hosts, Endpoint: open}, "provider hosts is off"},
		"Docker is off":        {Checker{}, docker("source"), "provider docker is off"},
		"no engine":            {noEngine, Question{Provider: Docker}, "cannot manage its containers"},
		"the source's engine":  {working, docker("source"), ""},
		"another engine":       {working, docker("other"), "does not have the cluster's load balancer"},
		"no load balancer yet": {working, Question{Provider: Docker, ManagementID: "other"}, ""},
	} {
		err := test.checker.Check(t.Context(), test.question)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

// A connection to the proxy alone does not count.
func TestConnectThroughProxy(t *testing.T) {
	server := startServer(t, true, func(http.ResponseWriter, *http.Request) {})
	for name, test := range map[string]struct {
		secure  bool
		status  int
		reached bool
	}{
		"tunnel":          {false, http.StatusOK, true},
		"refusal":         {false, http.StatusBadGateway, false},
		"untrusted proxy": {true, http.StatusOK, false},
	} {
		proxy := startServer(t, test.secure, func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodConnect || r.Host != server.Listener.Addr().String() {
				t.Errorf("%s: the proxy got %s %s", name, r.Method, r.Host)
			}
			w.WriteHeader(test.status)
		})
		err := connect(t.Context(), server.URL, func(*http.Request) (*url.URL, error) { return url.Parse(proxy.URL) })
		if (err == nil) != test.reached {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
