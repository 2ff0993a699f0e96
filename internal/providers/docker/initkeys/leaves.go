// SPDX-License-Identifier: Apache-2.0

package initkeys

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"net/netip"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Node is the machine that runs kubeadm init.
type Node struct {
	Name    string
	Address netip.Addr
}

// leaf is a certificate of kubeadm: a pair of files, or a kubeconfig if it has a server.
type leaf struct {
	name, authority, user string
	groups                []string
	server                string
	serves                bool
}

// leaves omits the API server's certificates for serving and for kubelets, which depend on many settings and on the version.
func leaves(node Node, endpoint string) [stockSize]leaf {
	local := netip.AddrPortFrom(node.Address, 6443).String()
	return [...]leaf{
		{name: "front-proxy-client", authority: "front-proxy-ca", user: "front-proxy-client"},
		{name: "apiserver-etcd-client", authority: "etcd/ca", user: "kube-apiserver-etcd-client"},
		{name: "etcd/healthcheck-client", authority: "etcd/ca", user: "kube-etcd-healthcheck-client"},
		{name: "etcd/server", authority: "etcd/ca", user: node.Name, serves: true},
		{name: "etcd/peer", authority: "etcd/ca", user: node.Name, serves: true},
		{name: "admin", authority: "ca", user: "kubernetes-admin", groups: []string{"kubeadm:cluster-admins"}, server: endpoint},
		{name: "super-admin", authority: "ca", user: "kubernetes-super-admin", groups: []string{"system:masters"}, server: endpoint},
		{name: "kubelet", authority: "ca", user: "system:node:" + node.Name, groups: []string{"system:nodes"}, server: local},
		{name: "controller-manager", authority: "ca", user: "system:kube-controller-manager", server: local},
		{name: "scheduler", authority: "ca", user: "system:kube-scheduler", server: local},
	}
}

// sign returns the certificate and its key in PEM.
func (l leaf) sign(node Node, ca tls.Certificate, key *rsa.PrivateKey) (certificate, private []byte, err error) {
	now := time.Now()
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: l.user, Organization: l.groups},
		NotBefore: now.Add(-5 * time.Minute), NotAfter: now.Add(365 * 24 * time.Hour), BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if l.serves {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
		template.DNSNames = []string{node.Name, "localhost"}
		template.IPAddresses = []net.IP{node.Address.AsSlice(), net.IPv4(127, 0, 0, 1), net.IPv6loopback}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(), ca.PrivateKey)
	return encode("CERTIFICATE", der), encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)), err
}

func (l leaf) kubeconfig(cluster string, ca *x509.Certificate, certificate, private []byte) ([]byte, error) {
	config := clientcmdapi.NewConfig()
	config.CurrentContext = l.user + "@" + cluster
	config.Contexts[config.CurrentContext] = &clientcmdapi.Context{Cluster: cluster, AuthInfo: l.user}
	config.Clusters[cluster] = &clientcmdapi.Cluster{Server: "https://" + l.server, CertificateAuthorityData: encode("CERTIFICATE", ca.Raw)}
	config.AuthInfos[l.user] = &clientcmdapi.AuthInfo{ClientCertificateData: certificate, ClientKeyData: private}
	return clientcmd.Write(*config)
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
