// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const servingCertificate = "/apiserver.crt"

// readdressCertificates changes the certificates in the folder pki below a root. The kubelet asks for its own serving certificate.
func (h heal) readdressCertificates(root, pki string, former []string, request protocol.Address) {
	reissue := func(path, authority string, kept ...string) {
		h.reissue(root+pki+path, pki+authority, func(listed []net.IP) []net.IP {
			isFormer := func(ip net.IP) bool { return slices.Contains(former, ip.String()) }
			if !slices.ContainsFunc(listed, isFormer) || slices.ContainsFunc(listed, net.IP(request.Node.AsSlice()).Equal) {
				return nil
			}
			return append(slices.DeleteFunc(listed, func(ip net.IP) bool { return isFormer(ip) && !slices.Contains(kept, ip.String()) }), request.Node.AsSlice())
		})
	}
	reissue(servingCertificate, "/ca", request.Endpoint)
	reissue("/etcd/server.crt", "/etcd/ca")
	// A member that returns late still has a former address in its list, and checks the certificate against that.
	reissue("/etcd/peer.crt", "/etcd/ca", former...)
}

// reissue signs a certificate again with other addresses, unless these are nil. Its key stays, so only one file changes, and so does its
// expiry, which the Machine has recorded.
func (h heal) reissue(path, authority string, addresses func([]net.IP) []net.IP) {
	block, chain := pem.Decode([]byte(h.Tree.Text(h.Tree.Resolve(path))))
	if block == nil || !h.OK() {
		return
	}
	old, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		h.Failf("read %s: %w", path, err)
		return
	}
	listed := addresses(old.IPAddresses)
	if listed == nil {
		return
	}
	signer, err := tls.LoadX509KeyPair(h.Tree.At(authority+".crt"), h.Tree.At(authority+".key"))
	if err != nil {
		h.Failf("%s lacks the new address, and cannot be signed here: %w; replace it by one that has the address", path, err)
		return
	}
	signed, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		RawSubject: old.RawSubject, KeyUsage: old.KeyUsage, ExtKeyUsage: old.ExtKeyUsage, BasicConstraintsValid: true,
		NotBefore: old.NotBefore, NotAfter: old.NotAfter, DNSNames: old.DNSNames, IPAddresses: listed,
	}, signer.Leaf, old.PublicKey, signer.PrivateKey)
	h.Fail(err)
	h.replaceContent(path, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}))+string(chain))
}
