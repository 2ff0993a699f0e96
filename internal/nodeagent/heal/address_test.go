// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const addressPKI = "/etc/kubernetes/pki"

// addressFiles have the address in the places where kubeadm and the bootstrap write it.
var addressFiles = map[string]string{
	hostSettings:                   `{"archive":"x","nodeAddress":"ADDRESS"}`,
	"/etc/default/kubelet":         `KUBELET_EXTRA_ARGS="--node-ip=ADDRESS --cluster-dns=192.0.2.10"`,
	"/etc/kubernetes/kubelet.conf": "    server: https://ADDRESS:6443",
	node.Manifests + "/kube-apiserver.yaml": "    - --advertise-address=ADDRESS\n    - --service-account-issuer=https://192.0.2.1:6443\n" +
		"    - --external-hostname=192.0.2.1.example.com\n    - --tls-cert-file=" + addressPKI + "/apiserver.crt",
	copies + "/kube-apiserver.yaml":                     "        host: ADDRESS",
	hostFolder + "/update/old/tree/etc/default/kubelet": "KUBELET_EXTRA_ARGS=--node-ip=ADDRESS",
}

const addressEtcd = `metadata: {name: etcd}
spec:
  containers:
  - name: etcd
    command:
    - --name=%[1]s
    - --data-dir=/var/lib/etcd
    - --advertise-client-urls=https://%[2]s:2379
    - --listen-client-urls=https://127.0.0.1:2379,https://%[2]s:2379
    - --initial-advertise-peer-urls=https://%[2]s:2380
    - --listen-peer-urls=https://%[2]s:2380
    - --initial-cluster=%[3]s
    - --feature-gates=InitialCorruptCheck=true
    - --client-cert-auth=true
    - --cert-file=%[4]s/server.crt
    - --key-file=%[4]s/server.key
    - --trusted-ca-file=%[4]s/ca.crt
    - --peer-client-cert-auth=true
    - --peer-cert-file=%[4]s/peer.crt
    - --peer-key-file=%[4]s/peer.key
    - --peer-trusted-ca-file=%[4]s/ca.crt`

func signedPair(t *testing.T, template *x509.Certificate, authority *tls.Certificate) *tls.Certificate {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template.NotBefore, template.NotAfter, template.BasicConstraintsValid = time.Now().Add(-time.Hour), time.Now().Add(time.Hour), true
	if authority == nil {
		authority = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, authority.Leaf, key.Public(), authority.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	leaf, _ := x509.ParseCertificate(signed)
	return &tls.Certificate{Leaf: leaf, PrivateKey: key}
}

func newAuthority(t *testing.T) *tls.Certificate {
	return signedPair(t, &x509.Certificate{Subject: pkix.Name{CommonName: "ca"}, IsCA: true, KeyUsage: x509.KeyUsageCertSign}, nil)
}

func newControlPlane(t *testing.T, authority *tls.Certificate, name, address, members string) heal {
	h := heal{&node.Node{Tree: undo.Tree{Root: t.TempDir()}, System: idle{}}}
	for path, text := range addressFiles {
		h.Store(path, strings.ReplaceAll(text, "ADDRESS", address))
	}
	h.Store(etcdManifest, fmt.Sprintf(addressEtcd, name, address, members, addressPKI+"/etcd"))
	leaf := signedPair(t, &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.ParseIP(address)},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, authority)
	for path, pair := range map[string]*tls.Certificate{"/ca": authority, "/etcd/ca": authority, "/apiserver": leaf, "/etcd/server": leaf, "/etcd/peer": leaf} {
		key, _ := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
		h.Store(addressPKI+path+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
		h.Store(addressPKI+path+".crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Leaf.Raw})))
	}
	return h
}

func applyAddress(h heal, address, endpoint string) error {
	n := h.Aside()
	RunAddress(n, "apply", strings.NewReader(fmt.Sprintf(`{"Node": %q, "Endpoint": %q}`, address, endpoint)))
	return n.Err
}

func expectAddress(t *testing.T, h heal, address string, certificates map[string]string) {
	t.Helper()
	for path, text := range addressFiles {
		if got := h.Get(path); got != strings.ReplaceAll(text, "ADDRESS", address) {
			t.Errorf("%s has %q", path, got)
		}
	}
	for path, want := range certificates {
		pair, err := tls.LoadX509KeyPair(h.Tree.At(addressPKI+path+".crt"), h.Tree.At(addressPKI+path+".key"))
		if err != nil || fmt.Sprint(pair.Leaf.IPAddresses) != want {
			t.Fatalf("%s: got %v, %v; want %s", path, pair.Leaf, err, want)
		}
	}
}

func TestNewAddressInFilesAndCertificates(t *testing.T) {
	for endpoint, ofAPI := range map[string]string{"api.prod.internal": "[127.0.0.1 192.0.2.7]", "192.0.2.1": "[127.0.0.1 192.0.2.1 192.0.2.7]"} {
		h := newControlPlane(t, newAuthority(t), "a", "192.0.2.1", "a=https://192.0.2.1:2380")
		h.Fail(os.Chmod(h.Tree.At("/etc/default/kubelet"), 0o644))
		if err := errors.Join(h.Err, applyAddress(h, "192.0.2.7", endpoint)); err != nil {
			t.Fatal(err)
		}
		expectAddress(t, h, "192.0.2.7", map[string]string{
			"/apiserver": ofAPI, "/etcd/server": "[127.0.0.1 192.0.2.7]", "/etcd/peer": "[127.0.0.1 192.0.2.1 192.0.2.7]",
		})
		if info, _ := os.Stat(h.Tree.At("/etc/default/kubelet")); info.Mode() != 0o644 || !h.Has(protocol.AddressFolder) {
			t.Errorf("the mode is %s, or the change has ended before its effect", info.Mode())
		}
	}
}

func TestPreparedUpdateDoesNotBringTheAddressBack(t *testing.T) {
	const state = protocol.UpdateFolder + "/state"
	for before, want := range map[string]string{"Prepared": "", "Succeeded": "Succeeded"} {
		h := newControlPlane(t, newAuthority(t), "a", "192.0.2.1", "a=https://192.0.2.1:2380")
		h.Store(state, before)
		if err := applyAddress(h, "192.0.2.7", ""); err != nil || h.Get(state) != want {
			t.Errorf("an update that was %s is %q: %v", before, h.Get(state), err)
		}
	}
}

// failing stands for a kill when the files are written, and the programs not yet restarted.
type failing struct{ idle }

func (failing) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	if argv[0] == "ctr" {
		return "", errors.New("killed")
	}
	return "", nil
}

func TestInterruptedChangeEndsAtTheLastAddress(t *testing.T) {
	for _, last := range []string{"192.0.2.7", "192.0.2.8", "192.0.2.1"} {
		for _, late := range []bool{false, true} {
			h := newControlPlane(t, newAuthority(t), "a", "192.0.2.1", "a=https://192.0.2.1:2380")
			const key = addressPKI + "/etcd/ca.key"
			h.System = failing{}
			if !late {
				h.Move(key, key+".away")
			}
			if applyAddress(h, "192.0.2.7", "") == nil {
				t.Fatal("the first attempt succeeds")
			}
			h.System = idle{}
			if !late {
				h.Move(key+".away", key)
			}
			if err := applyAddress(h, last, ""); err != nil {
				t.Fatal(err)
			}
			expectAddress(t, h, last, map[string]string{"/apiserver": "[127.0.0.1 " + last + "]", "/etcd/server": "[127.0.0.1 " + last + "]"})
		}
	}
}
