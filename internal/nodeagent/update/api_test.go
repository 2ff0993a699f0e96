// SPDX-License-Identifier: Apache-2.0

package update

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// serveAPI answers for the Leases of the kubelet and of the controller managers.
func (n *testNode) serveAPI() {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		defer n.mu.Unlock()
		switch {
		case r.Method == http.MethodPut:
			lease, _ := io.ReadAll(r.Body)
			n.lease = string(lease)
		case r.URL.Path == managerLease:
			fmt.Fprint(w, n.lease)
		case strings.Contains(r.URL.Path, "kube-node-lease") && !n.kubeletIs("offline") && !n.kubeletIs("bad"):
			fmt.Fprint(w, `{"spec": {"renewTime": "2200-01-01T00:00:00.000000Z"}}`)
		default:
			http.NotFound(w, r)
		}
	}))
	n.t.Cleanup(server.Close)
	key, _ := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	n.write("/user.pem", string(certificate)+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	const config = "clusters: [{cluster: {server: %q, certificate-authority-data: %s}}]\n" +
		"users: [{user: {client-certificate: /user.pem, client-key: /user.pem}}]"
	for _, path := range []string{kubeapi.KubeletConfig, managerConfig} {
		n.write(path, fmt.Sprintf(config, server.URL, base64.StdEncoding.EncodeToString(certificate)))
	}
}

func TestOnlyTheOwnLeaseIsReleased(t *testing.T) {
	for name, test := range map[string]struct {
		nodeName, holder, renewed string
		released                  bool
	}{
		"own": {"a", "a_1", "2001", true}, "of another node": {"a", "ab_1", "2001", false},
		"host names may repeat": {"b", "a_1", "2001", false}, "renewed after the end": {"a", "a_1", "2003", false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			n.now = time.Date(2002, 1, 1, 0, 0, 0, 0, time.UTC)
			n.lease = fmt.Sprintf(`{"metadata":{"resourceVersion":"7"},"spec":{"holderIdentity":%q,"renewTime":"%s-01-01T00:00:00.5Z"}}`, test.holder, test.renewed)
			n.write("/proc/sys/kernel/hostname", "a\n")
			n.write(restartList, node.ControllerManager)
			u := &update{Node: n.open()}
			u.NodeName = test.nodeName
			u.releaseLease()
			if released := strings.Contains(n.lease, `"7"},"spec":{"holderIdentity":""`); released != test.released || !u.OK() {
				t.Errorf("the Lease is %s: %v", n.lease, u.Err)
			}
		})
	}
}
