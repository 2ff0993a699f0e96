// SPDX-License-Identifier: Apache-2.0

package update

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
)

const testCertificate, testKey = "/pki/apiserver.crt", "/pki/apiserver.key"

// issue is kubeadm's phase.
func (n *testNode) issue() error {
	switch {
	case n.tree.Exists(testCertificate):
		return nil
	case n.tree.Exists(testKey) || n.issued == "":
		return errors.New("kubeadm cannot sign")
	}
	n.write(testKey, "new key")
	n.write(testCertificate, n.issued)
	return nil
}

func (n *testNode) withEndpoint(manifest string) string {
	if n.endpoint == "" {
		return manifest
	}
	return strings.Replace(manifest, "}", fmt.Sprintf(", annotations: {%s: %q}}", endpointAnnotation, n.endpoint), 1)
}

func TestOtherNames(t *testing.T) {
	server, plain := httptest.NewTLSServer(nil), httptest.NewServer(nil)
	t.Cleanup(server.Close)
	t.Cleanup(plain.Close)
	encode := func(raw []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw}))
	}
	served, before := encode(server.Certificate().Raw), map[string]string{testCertificate: "old", testKey: "old key"}
	for problem, test := range map[string]struct {
		issued string
		server *httptest.Server
	}{
		"": {served, server}, "cannot sign": {"", server}, "serves another certificate": {encode([]byte("other")), server}, "shows no certificate": {served, plain},
	} {
		t.Run(problem, func(t *testing.T) {
			n := newTestNode(t)
			n.issued, n.endpoint = test.issued, test.server.Listener.Addr().String()
			for path, content := range before {
				n.write(path, content)
			}
			n.do("begin", "a", "1", "base")
			expectError(t, n.try(`{"Components": ["etcd", "kube-apiserver"], "Kubeadm": "old", "Certificates": "/pki", "Names": true}`, "finish", "a"), "")
			if n.do("start", "a", "false"); problem == "" {
				n.expect("a", succeeded, "", map[string]string{testCertificate: served, testKey: "new key"})
				n.do("rollback", "a")
			}
			n.expect("a", rolledBack, problem, before)
		})
	}
}
