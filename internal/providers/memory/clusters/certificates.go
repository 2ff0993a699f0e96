// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

// certificateValidity is kubeadm's default for server certificates.
const certificateValidity = 365 * 24 * time.Hour

// issueCertificate creates a server certificate that a cluster's CA has signed.
func (s *Server) issueCertificate(authority credentials.Pair, name string, names []string, addresses []net.IP, from time.Time) (*tls.Certificate, error) {
	signer, err := tls.X509KeyPair(authority.Cert, authority.Key)
	if err != nil {
		return nil, fmt.Errorf("sign certificate %s: %w", name, err)
	}
	until := from.Add(certificateValidity)
	if until.After(signer.Leaf.NotAfter) {
		until = signer.Leaf.NotAfter
	}
	der, err := credentials.Sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: names, IPAddresses: addresses,
		NotBefore: from.Add(-time.Hour), NotAfter: until,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, signer.Leaf, s.key.Public(), signer.PrivateKey, rand.Reader)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: s.key}, nil
}

// tlsConfig accepts any client certificate in the handshake, as real API servers do. authorize checks
// it later. The connection determines the server certificate.
func (s *Server) tlsConfig() *tls.Config { return apiTLS }

var apiTLS = &tls.Config{
	MinVersion: tls.VersionTLS12, ClientAuth: tls.RequestClientCert, NextProtos: []string{"h2", "http/1.1"}, SessionTicketsDisabled: true,
	GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		conn, ok := hello.Conn.(*apiConn)
		if !ok {
			return nil, errors.New("the connection has no cluster")
		}
		if conn.certificate != nil {
			return conn.certificate, nil
		}
		return conn.cluster.endpointCertificate(time.Now())
	},
}

// callerKey is the context key of the caller.
type callerKey struct{}

// caller is the client of a connection.
type caller struct {
	cluster *cluster
	mu      sync.Mutex
	// err is the result of the check against the authorities in trusted.
	trusted []byte
	err     error
}

// connContext adds the connection's cluster to the context.
func connContext(ctx context.Context, conn net.Conn) context.Context {
	if secured, ok := conn.(*tls.Conn); ok {
		if over, ok := secured.NetConn().(*apiConn); ok {
			return context.WithValue(ctx, callerKey{}, &caller{cluster: over.cluster})
		}
	}
	return ctx
}

// authorize admits administrators and personal viewers with a certificate of the cluster's CA. Roles are stored but not
// enforced. The verification is kept for the connection until the authorities change.
func authorize(r *http.Request) error {
	from, ok := r.Context().Value(callerKey{}).(*caller)
	if !ok || r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return apierrors.NewUnauthorized("Unauthorized")
	}
	from.cluster.mu.Lock()
	trusted := from.cluster.clusterCA.Cert
	from.cluster.mu.Unlock()
	from.mu.Lock()
	defer from.mu.Unlock()
	if len(from.trusted) == 0 || !bytes.Equal(from.trusted, trusted) {
		from.trusted, from.err = trusted, verifyCertificate(trusted, r.TLS.PeerCertificates)
	}
	if from.err != nil {
		return from.err
	}
	return from.cluster.authorizeSubject(r.TLS.PeerCertificates[0].Subject, r)
}

// useAuthorities switches to the authorities of the newest control-plane machine, since all machines share one server.
func (c *cluster) useAuthorities(data bootstrapData) {
	if !bytes.Equal(c.clusterCA.Key, data.clusterCA.Key) {
		c.certificate = nil
	}
	c.clusterCA, c.etcdCA = data.clusterCA, data.etcdCA
}

func verifyCertificate(trusted []byte, chain []*x509.Certificate) error {
	roots, intermediates := x509.NewCertPool(), x509.NewCertPool()
	roots.AppendCertsFromPEM(trusted)
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}); err != nil {
		return apierrors.NewUnauthorized("Unauthorized")
	}
	return nil
}

func (c *cluster) authorizeSubject(subject pkix.Name, r *http.Request) error {
	isPrivate := func(part string) bool { return part == "secrets" || part == "portforward" }
	for _, group := range subject.Organization {
		isAdmin := group == "system:masters" || group == "kubeadm:cluster-admins" || group == personal.Admin.Group(c.Key)
		if isAdmin {
			return nil
		}
		viewerReads := group == personal.Viewer.Group(c.Key) && r.Method == http.MethodGet
		if viewerReads && !slices.ContainsFunc(strings.Split(r.URL.Path, "/"), isPrivate) {
			return nil
		}
	}
	return apierrors.NewForbidden(schema.GroupResource{}, "",
		fmt.Errorf("user %q is not an administrator; clusters in memory admit only administrators, and the reads of personal viewers", subject.CommonName))
}

// endpointCertificate creates the certificate of the API server at the first connection, and again before it
// expires.
func (c *cluster) endpointCertificate(now time.Time) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.certificate == nil || now.After(c.certificateRenewal) {
		created, err := c.serverCertificate(now)
		if err != nil {
			return nil, err
		}
		c.certificate, c.certificateRenewal = created, now.Add(certificateValidity/2)
	}
	return c.certificate, nil
}

// serverCertificate returns a certificate for an API server that started at the given time.
func (c *cluster) serverCertificate(from time.Time) (*tls.Certificate, error) {
	names := []string{"kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + c.DNSDomain, "localhost"}
	return c.server.issueCertificate(c.clusterCA, "kube-apiserver", names, []net.IP{c.Address.AsSlice(), net.IPv4(127, 0, 0, 1)}, from)
}
