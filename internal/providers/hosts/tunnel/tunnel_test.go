// SPDX-License-Identifier: Apache-2.0

package tunnel

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// twoSites has the clusters a and b at one endpoint, each with a silent Host and a working one.
type twoSites struct{}

func (twoSites) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	return yaml.Unmarshal([]byte("spec: {infrastructureRef: {kind: HostCluster}, controlPlaneEndpoint: {host: 127.0.0.1, port: 1}}"), into)
}

func (twoSites) List(_ context.Context, into client.ObjectList, _ ...client.ListOption) error {
	text := "items:"
	for _, name := range []string{"a-silent", "a-working", "b-silent", "b-working"} {
		text += fmt.Sprintf("\n- {metadata: {name: %s}, spec: {jump: {}, claim: {cluster: %.1[1]s, phase: Active}}}", name)
	}
	return yaml.Unmarshal([]byte(text), into)
}

func TestEachClusterReachesOnlyItsEndpoint(t *testing.T) {
	servers := map[string]*httptest.Server{}
	for _, name := range []string{"a", "b"} {
		servers[name] = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Server", "API "+name) }))
		defer servers[name].Close()
	}
	tunnels := New(t.Context(), twoSites{}, func(ctx context.Context, host *hostsv1.Host, _ string) (net.Conn, error) {
		if strings.HasSuffix(host.Name, "silent") {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return net.Dial("tcp", servers[host.Spec.Claim.Cluster].Listener.Addr().String())
	})
	proxyOf := func(name, fields string) string {
		text := "clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1', " + fields + "}}]"
		config, err := clientcmd.Load(tunnels.Route(t.Context(), client.ObjectKey{Namespace: "n", Name: name}, []byte(text)))
		if err != nil {
			t.Fatal(err)
		}
		return config.Clusters["c"].ProxyURL
	}
	if got := proxyOf("direct", "") + proxyOf("a", "proxy-url: own"); got != "own" {
		t.Errorf("got the proxy %s", got)
	}
	for _, test := range [][3]string{
		{proxyOf("a", ""), "1", "API a"}, {proxyOf("b", ""), "1", "API b"}, {proxyOf("a", ""), "2", "leads only to"},
		{strings.Replace(proxyOf("a", ""), "n.a:", "n.b:", 1), "1", "Authentication Required"},
	} {
		transport := servers["a"].Client().Transport.(*http.Transport).Clone()
		transport.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(test[0]) }
		response, err := (&http.Client{Transport: transport}).Head("https://127.0.0.1:" + test[1])
		if err == nil {
			err = response.Body.Close()
		}
		if got := fmt.Sprint(response, err); !strings.Contains(got, test[2]) {
			t.Errorf("got %s, want %s", got, test[2])
		}
	}
}

func TestRouteServesOnlyWithoutSSHAndSite(t *testing.T) {
	server := httptest.NewServer(nil)
	defer server.Close()
	for failure, lacksSSH := range map[error]bool{&hosts.Problem{}: true, errors.New("connection refused"): false} {
		tunnels := New(t.Context(), nil, func(context.Context, *hostsv1.Host, string) (net.Conn, error) { return nil, failure })
		for _, mayRoute := range []bool{false, true} {
			through := way{endpoint: server.Listener.Addr().String(), hosts: make([]hostsv1.Host, 2), mayRoute: mayRoute}
			if got := tunnels.race(t.Context(), client.ObjectKey{}, through, tunnels.dial); (got.err == nil) != (lacksSSH && mayRoute) {
				t.Errorf("%T, %t: got %v", failure, mayRoute, got.err)
			}
		}
	}
}
