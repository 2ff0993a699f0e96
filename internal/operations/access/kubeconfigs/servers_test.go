// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"context"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// hostCluster answers with an object in YAML.
type hostCluster struct {
	client.Reader
	text string
}

func (h hostCluster) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	return yaml.Unmarshal([]byte(h.text), into)
}

// The names are addresses here, so that the test asks no DNS server. Only 127.0.0.1 answers.
func TestWithServers(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	authority := base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	cluster := &clusterv1.Cluster{}
	cluster.Spec.InfrastructureRef.Kind = "HostCluster"
	for name, test := range map[string]struct {
		endpoint, fields, want string
		contexts               int
	}{
		"a record":  {"127.0.0.1", "", "127.0.0.1 ", 3},
		"no record": {"::1", "", "127.0.0.1 ::1", 3},
		"no answer": {"127.0.0.3", "", "127.0.0.3 ", 3},
		"a proxy":   {"::1", "proxy-url: 'http://127.0.0.1:1'", "::1 ", 1},
	} {
		text := fmt.Sprintf(`{current-context: admin, users: [{name: admin, user: {token: a}}], contexts: [{name: admin, context: {cluster: prod, user: admin}}],
clusters: [{name: prod, cluster: {server: 'https://%s', certificate-authority-data: %s, %s}}]}`, net.JoinHostPort(test.endpoint, port), authority, test.fields)
		changed, note := WithServers(t.Context(), hostCluster{text: fmt.Sprintf(`{spec: {controlPlaneEndpoint: {host: '%s', port: %s}},
status: {apiServers: [{host: a, address: 127.0.0.2}, {host: b, address: 127.0.0.1}]}}`, test.endpoint, port)}, cluster, []byte(text))
		config, err := clientcmd.Load(changed)
		if err != nil {
			t.Fatal(err)
		}
		current := config.Clusters["prod"]
		address, _ := url.Parse(current.Server)
		if got := address.Hostname() + " " + current.TLSServerName; got != test.want || len(config.Contexts) != test.contexts {
			t.Errorf("%s: got %q and %d contexts", name, got, len(config.Contexts))
		}
		if (note != "") != (current.TLSServerName != "") {
			t.Errorf("%s: got the note %q", name, note)
		}
	}
}
