// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	certutil "k8s.io/client-go/util/cert"
)

// keeperBench has an API server, which signs with its own certificate, and the TLS port of a kubelet.
type keeperBench struct {
	*testing.T
	keeper *certificateKeeper
	api    *httptest.Server
	port   int

	mu                sync.Mutex
	request           *certificatesv1.CertificateSigningRequest
	created, restarts int
	// atStart is the certificate for clients without a server name, as in a kubelet before v1.36.
	atStart *tls.Certificate
}

func (b *keeperBench) ok(err error) {
	if b.Helper(); err != nil {
		b.Fatal(err)
	}
}

func (b *keeperBench) load() (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(b.keeper.dir, "kubelet.crt"), filepath.Join(b.keeper.dir, "kubelet.key"))
	return &pair, err
}

func newKeeperBench(t *testing.T) *keeperBench {
	b, dir := &keeperBench{T: t}, t.TempDir()
	b.api = httptest.NewTLSServer(b)
	t.Cleanup(b.api.Close)
	b.keeper = &certificateKeeper{node: "a", dir: dir, authorities: filepath.Join(dir, "ca.crt"), now: time.Now}
	b.keeper.api = &failover{servers: []*url.URL{{Scheme: "https", Host: b.api.Listener.Addr().String()}}}
	b.keeper.restartKubelet = func() (err error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.restarts++
		b.atStart, err = b.load()
		return err
	}
	certificate, key, err := certutil.GenerateSelfSignedCertKey("a", nil, nil)
	b.ok(err)
	authority, _ := certutil.EncodeCertificates(b.api.Certificate())
	files := map[string][]byte{"kubelet.crt": certificate, "kubelet.key": key, "kubelet-client-current.pem": append(certificate, key...), "ca.crt": authority}
	for name, data := range files {
		b.ok(os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	kubelet, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		if hello.ServerName == "" && b.atStart != nil {
			return b.atStart, nil
		}
		return b.load()
	}})
	b.ok(err)
	t.Cleanup(func() { kubelet.Close() })
	b.port = kubelet.Addr().(*net.TCPAddr).Port
	go func() { _ = http.Serve(kubelet, http.NotFoundHandler()) }()
	return b
}

func (b *keeperBench) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case r.URL.Path == "/api/v1/nodes/a":
		fmt.Fprintf(w, `{"status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":%d}}}}`, b.port)
		return
	case r.Method == http.MethodPost:
		b.created, b.request = b.created+1, nil
		_ = json.NewDecoder(r.Body).Decode(&b.request)
		b.request.Name = fmt.Sprint("request-", b.created)
	case b.request == nil:
		w.WriteHeader(http.StatusNotFound)
	}
	_ = json.NewEncoder(w).Encode(b.request)
}

// sign answers the open request with a certificate for ten hours.
func (b *keeperBench) sign(edit func(*x509.Certificate)) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	block, _ := pem.Decode(b.request.Spec.Request)
	asked, err := x509.ParseCertificateRequest(block.Bytes)
	b.ok(err)
	now := b.keeper.now()
	template := &x509.Certificate{Subject: asked.Subject, IPAddresses: asked.IPAddresses, PublicKey: asked.PublicKey}
	template.NotBefore, template.NotAfter = now, now.Add(10*time.Hour)
	if edit != nil {
		edit(template)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, b.api.Certificate(), template.PublicKey, b.api.TLS.Certificates[0].PrivateKey)
	b.ok(err)
	b.request.Status.Certificate = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return b.request.Status.Certificate
}

func (b *keeperBench) expect(state string, created, restarts int) {
	b.Helper()
	if got := fmt.Sprint(b.keeper.reconcile(b.Context())); !strings.Contains(got, state) || b.created != created || b.restarts != restarts {
		b.Fatalf("%s, %d requests, %d restarts; want %s, %d, %d", got, b.created, b.restarts, state, created, restarts)
	}
	_, err := b.load()
	b.ok(err)
}

func TestKubeletCertificateLife(t *testing.T) {
	b := newKeeperBench(t)
	b.expect("waits for approval", 1, 0)
	b.expect("waits for approval", 1, 0)
	b.request = nil // as after a day, or a restore
	b.expect("waits for approval", 2, 0)
	b.sign(func(c *x509.Certificate) { c.PublicKey, _, _ = ed25519.GenerateKey(nil) })
	b.expect("another key", 2, 0)
	otherAddress := b.sign(func(c *x509.Certificate) { c.IPAddresses = []net.IP{{127, 0, 0, 2}} })
	b.expect("unusable", 2, 0)
	b.sign(nil)
	b.expect("<nil>", 2, 0)
	b.expect("<nil>", 2, 0)

	b.ok(os.WriteFile(filepath.Join(b.keeper.dir, "kubelet.crt"), otherAddress, 0o600))
	b.expect("waits for approval", 3, 0)
	b.sign(nil)
	b.expect("<nil>", 3, 0)

	b.keeper.now = func() time.Time { return time.Now().Add(6 * time.Hour) }
	b.expect("waits for approval", 4, 0)
	b.sign(nil)
	b.expect("<nil>", 4, 0)
}

func TestKubeletCertificateRestartsAnOldKubeletOnce(t *testing.T) {
	b := newKeeperBench(t)
	b.atStart, _ = b.load()
	b.expect("waits for approval", 1, 0)
	b.sign(nil)
	b.expect("restarting", 1, 1)
	b.expect("<nil>", 1, 1)
}

func TestKubeletCertificateOfAUserStays(t *testing.T) {
	b := newKeeperBench(t)
	b.atStart = &b.api.TLS.Certificates[0]
	b.expect("nothing to do", 0, 0)
	b.atStart = nil
	b.expect("waits for approval", 1, 0)
	own := b.sign(func(c *x509.Certificate) { c.IPAddresses, c.DNSNames = nil, []string{"a.example"} })
	b.ok(os.WriteFile(filepath.Join(b.keeper.dir, "kubelet.crt"), own, 0o600))
	b.expect("nothing to do", 1, 0)
}

func TestKubeletCertificateSignalsOnlyTheNodesKubelet(t *testing.T) {
	b, proc, child := &keeperBench{T: t}, t.TempDir(), exec.CommandContext(t.Context(), "sleep", "60")
	b.ok(child.Start())
	dir := filepath.Join(proc, fmt.Sprint(child.Process.Pid))
	b.ok(os.Mkdir(dir, 0o700))
	for i, process := range [][]any{{"kubelet", 17, 0}, {"kubelet", 1, 1000}, {"kubelets", 1, 0}, {"kubelet", 1, 0}} {
		b.ok(os.WriteFile(filepath.Join(dir, "status"), fmt.Appendf(nil, "Name:\t%s\nPPid:\t%d\nTracerPid:\t0\nUid:\t%d\t0\n", process...), 0o600))
		if err := terminateKubelet(proc); (err == nil) != (i == 3) {
			t.Fatalf("%v: %v", process, err)
		}
	}
	if err := child.Wait(); !strings.Contains(fmt.Sprint(err), "terminated") {
		t.Errorf("the process ended with %v", err)
	}
}
