// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"path/filepath"
	"regexp"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	kubeletCertificate = "/var/lib/kubelet/pki/kubelet-client-current.pem"
	// renewing has the old expiry until the components have restarted, so that an interrupted renewal is repeated.
	renewing = folder + "/renewing"
)

var (
	servingFlag         = regexp.MustCompile(`- --tls-cert-file=(\S+)`)
	embeddedCertificate = regexp.MustCompile(`client-certificate-data: (\S+)`)
)

// certificateFolder is empty on a worker.
func (h heal) certificateFolder() string {
	if found := servingFlag.FindStringSubmatch(h.Get(node.Manifest(node.Manifests, node.APIServer))); found != nil {
		return filepath.Dir(found[1])
	}
	return ""
}

// expiryOf returns the first expiry in files with a certificate or a kubeconfig; zero if none can be read.
func (h heal) expiryOf(paths ...string) (first time.Time) {
	for _, path := range paths {
		text := []byte(h.Tree.Text(h.Tree.Resolve(path)))
		if found := embeddedCertificate.FindSubmatch(text); found != nil {
			text, _ = base64.StdEncoding.DecodeString(string(found[1]))
		}
		if block, _ := pem.Decode(text); block != nil {
			if parsed, err := x509.ParseCertificate(block.Bytes); err == nil && (first.IsZero() || parsed.NotAfter.Before(first)) {
				first = parsed.NotAfter
			}
		}
	}
	return first
}

// expiries covers the certificates without which a control plane does not work, as far as the machine has the authorities to renew them.
func (h heal) expiries() (certificates, authorities time.Time) {
	pki := h.certificateFolder()
	if pki == "" {
		return certificates, authorities
	}
	paths := []string{
		pki + "/apiserver.crt", pki + "/apiserver-kubelet-client.crt", pki + "/front-proxy-client.crt", kubeletCertificate,
		"/etc/kubernetes/controller-manager.conf", "/etc/kubernetes/scheduler.conf",
	}
	if h.Has(pki + "/etcd/ca.key") {
		paths = append(paths, pki+"/apiserver-etcd-client.crt", pki+"/etcd/server.crt", pki+"/etcd/peer.crt")
	}
	interrupted, _ := time.Parse(time.RFC3339, h.Get(renewing)) // zero without the file
	return cmp.Or(interrupted, h.expiryOf(paths...)), h.expiryOf(pki+"/ca.crt", pki+"/front-proxy-ca.crt", pki+"/etcd/ca.crt")
}

// renew leaves etcd running, which reads its certificates for each connection. So it risks no quorum.
func (h heal) renew() {
	expiry, _ := h.expiries()
	pki := h.certificateFolder()
	if expiry.IsZero() {
		h.Failf("it has no certificates of a control plane")
	}
	h.Store(renewing, expiry.UTC().Format(time.RFC3339))
	// With a kubeconfig, kubeadm would first wait for the API server.
	h.Run("kubeadm", "certs", "renew", "all", "--cert-dir", pki, "--kubeconfig", folder+"/none")
	if own := h.expiryOf(kubeletCertificate); !own.IsZero() && own.Before(h.Now().Add(time.Hour)) {
		h.Do(func() error { return h.renewKubelet(pki) })
	}
	h.SyncFileSystem(pki)
	h.Systemctl("start", "containerd.service")
	h.Stop(func() (pids []int) {
		for _, name := range []string{node.APIServer, node.ControllerManager, node.Scheduler} {
			pids = append(pids, h.Tasks(h.Containers(name)...)...)
		}
		return pids
	}, 5*time.Second)
	h.Systemctl("restart", "--no-block", "kubelet.service") // it forgets the delays of crashed containers
	h.Remove(renewing)
}

// renewKubelet signs the kubelet's key again. kubeadm leaves that certificate to the kubelet, which cannot ask for one without a valid one.
func (h heal) renewKubelet(pki string) error {
	path := h.Tree.Resolve(kubeletCertificate)
	own, ownErr := tls.LoadX509KeyPair(h.Tree.At(path), h.Tree.At(path))
	authority, err := tls.LoadX509KeyPair(h.Tree.At(pki+"/ca.crt"), h.Tree.At(pki+"/ca.key"))
	if err := cmp.Or(ownErr, err); err != nil {
		return err
	}
	signed, signErr := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		RawSubject: own.Leaf.RawSubject, KeyUsage: own.Leaf.KeyUsage, ExtKeyUsage: own.Leaf.ExtKeyUsage, BasicConstraintsValid: true,
		NotBefore: h.Now().Add(-5 * time.Minute), NotAfter: h.Now().AddDate(1, 0, 0),
	}, authority.Leaf, own.Leaf.PublicKey, authority.PrivateKey)
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err := cmp.Or(signErr, err); err != nil {
		return err
	}
	h.Store(path, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}))+
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	return nil
}
