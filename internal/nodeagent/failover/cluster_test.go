// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// server answers the paths that it has, and stores patches under "PATCH" and their path.
type server struct {
	*httptest.Server
	sync.Map
}

func newServer(t *testing.T) *server {
	s := &server{}
	s.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if (r.Header.Get("Content-Type") != "") != (r.Method == http.MethodPatch) {
			w.WriteHeader(http.StatusUnsupportedMediaType)
		} else if answer, found := s.Load(r.URL.RequestURI()); found {
			fmt.Fprint(w, answer)
		} else if patch, _ := io.ReadAll(r.Body); r.Method == http.MethodPatch {
			s.Store("PATCH"+r.URL.Path, string(patch))
		} else {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(s.Close)
	s.Store("/readyz", "ok")
	s.Store("/version", `{"gitVersion":"v1.37.0"}`)
	s.Store("/api/v1/nodes/", "{}") // the certificate of httptest has no common name
	return s
}

// controlPlane plays systemd and the clock.
type controlPlane struct {
	node.Linux
	t           *testing.T
	tree        undo.Tree
	local, peer *server
	now         time.Time
	// state is that of the kubelet's unit, loaded its kubeconfig as systemd has read it, and uses the server of the running kubelet.
	state, loaded, uses string
	restarts            int
	failing             string
}

func newControlPlane(t *testing.T) *controlPlane {
	c := &controlPlane{t: t, tree: undo.Tree{Root: t.TempDir()}, local: newServer(t), peer: newServer(t), now: time.Unix(1e9, 0), state: "active"}
	key, _ := x509.MarshalPKCS8PrivateKey(c.local.TLS.Certificates[0].PrivateKey)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.local.Certificate().Raw})
	c.write("/user.pem", string(certificate)+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	const config = "clusters: [{cluster: {server: %q, certificate-authority-data: %s}}]\nusers: [{user: {client-certificate: /user.pem, client-key: /user.pem}}]"
	c.write(kubeapi.KubeletConfig, fmt.Sprintf(config, c.local.URL, base64.StdEncoding.EncodeToString(certificate)))
	c.write(kubeapi.AdminConfig, fmt.Sprintf(config, c.peer.URL, base64.StdEncoding.EncodeToString(certificate)))
	c.peer.Store("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes",
		`{"endpoints":[{"addresses":["127.0.0.1"]}],"ports":[{"port":`+strings.Split(c.peer.URL, ":")[2]+`}]}`)
	c.uses = c.local.URL
	return c
}

func (c *controlPlane) write(path, text string) {
	if err := c.tree.Write(path, text); err != nil {
		c.t.Fatal(err)
	}
}

func (c *controlPlane) Now() time.Time        { return c.now }
func (c *controlPlane) Sleep(d time.Duration) { c.now = c.now.Add(d) }

func (c *controlPlane) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	switch argv[1] {
	case c.failing:
		return "", node.ErrKilled
	case "--version":
		return "Kubernetes v1.37.3\n", nil
	case "daemon-reload":
		c.loaded = kubeapi.KubeletConfig
		if _, path, found := strings.Cut(c.tree.Text(dropIn), "--kubeconfig="); found {
			c.loaded = strings.TrimSpace(path)
		}
	case "try-restart":
		var client kubeapi.Client
		err := client.Load(c.tree, c.loaded)
		c.uses, c.restarts = client.Server, c.restarts+1
		return "", err
	}
	return c.state, nil
}

func (c *controlPlane) run(step func(*node.Node) error, duration time.Duration) {
	for end := c.now.Add(duration); c.now.Before(end); c.Sleep(interval) {
		if err := step(&node.Node{Tree: c.tree, System: c}); err != nil {
			c.t.Log(err)
		}
	}
}
