// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// withoutRestart cannot restart the kubelet.
type withoutRestart struct{ idle }

func (withoutRestart) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	if slices.Contains(argv, "kubelet.service") {
		return "", errors.New("killed")
	}
	return "", nil
}

func TestInterruptedRenewalIsRepeated(t *testing.T) {
	h, expired := newMachine(t), time.Now().Add(-time.Hour).Truncate(time.Second)
	issue := func(name string, until time.Time) string {
		public, private, _ := ed25519.GenerateKey(nil)
		template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: until, IsCA: name == "ca", BasicConstraintsValid: true}
		signed, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		key, _ := x509.MarshalPKCS8PrivateKey(private)
		h.Fail(err)
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})) + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	}
	authority := issue("ca", expired.AddDate(9, 0, 0))
	h.Store("/pki/ca.crt", authority)
	h.Store("/pki/ca.key", authority)
	h.Store("/var/lib/kubelet/pki/1.pem", issue("system:node:a", expired))
	h.Fail(h.Tree.Link(kubeletCertificate, "/var/lib/kubelet/pki/1.pem"))
	if found, _ := h.expiries(); !found.IsZero() || h.try("renew") == nil {
		t.Errorf("a worker reports %s, or renews", found)
	}
	h.Store(node.Manifest(node.Manifests, node.APIServer), "    - --tls-cert-file=/pki/apiserver.crt")
	for _, system := range []node.System{withoutRestart{}, idle{}} {
		if found, _ := h.expiries(); !found.Equal(expired) {
			t.Errorf("before a complete renewal the expiry is %s", found)
		}
		if h.System = system; (h.try("renew") == nil) != (system == idle{}) {
			t.Errorf("wrong result with %T", system)
		}
	}
	text := []byte(h.Get("/var/lib/kubelet/pki/1.pem"))
	own, err := tls.X509KeyPair(text, text)
	if found, _ := h.expiries(); errors.Join(h.Err, err) != nil || found.Before(time.Now()) || own.Leaf.Subject.CommonName != "system:node:a" ||
		own.Leaf.Issuer.CommonName != "ca" {
		t.Errorf("the kubelet's certificate lasts until %s (%v, %v)", found, h.Err, err)
	}
}
