// SPDX-License-Identifier: Apache-2.0

package tunnel

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// named has a cluster whose endpoint is a name, and refuses to list Hosts.
type named struct{ port string }

func (n named) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	return yaml.Unmarshal([]byte(`spec: {infrastructureRef: {kind: HostCluster}, endpointType: Name, controlPlaneEndpoint: {host: example.com, port: `+n.port+`}}
status: {apiServers: [{host: a, address: 127.0.0.3}, {host: b, address: 127.0.0.2}, {host: c, address: 127.0.0.1}]}`), into)
}

func (named) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return errors.New("forbidden")
}

func TestANameLeadsToAReadyServer(t *testing.T) {
	var ready atomic.Value
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		address := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).IP.String()
		if w.Header().Set("Server", address); r.URL.Path == "/readyz" && ready.Load() != address {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	first, second := httptest.NewTLSServer(handler), httptest.NewUnstartedServer(handler)
	defer first.Close()
	_, port, _ := net.SplitHostPort(first.Listener.Addr().String())
	listener, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip("this system has only one address on loopback: ", err)
	}
	_ = second.Listener.Close()
	second.Listener = listener
	second.StartTLS()
	defer second.Close()

	tunnels := New(t.Context(), named{port}, func(context.Context, *hostsv1.Host, string) (net.Conn, error) { return nil, errors.New("used SSH") })
	server := "https://example.com:" + port
	text := []byte("clusters: [{name: c, cluster: {server: '" + server + "'}}]")
	config, err := clientcmd.Load(tunnels.Route(t.Context(), client.ObjectKey{Namespace: "n", Name: "a"}, text))
	if err != nil || config.Clusters["c"].ProxyURL == "" {
		t.Fatalf("got %v, %v", config, err)
	}
	transport := first.Client().Transport.(*http.Transport).Clone()
	transport.DisableKeepAlives, transport.DialContext = true, nil
	transport.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(config.Clusters["c"].ProxyURL) }
	for _, test := range [][2]string{{"127.0.0.1", "127.0.0.1"}, {"127.0.0.2", "127.0.0.2"}, {"none", "127.0.0.2"}} {
		ready.Store(test[0])
		response, err := (&http.Client{Transport: transport}).Head(server)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if got := response.Header.Get("Server"); got != test[1] {
			t.Errorf("with %s ready, the request went to %s", test[0], got)
		}
	}
}
