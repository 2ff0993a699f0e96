// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	grpccredentials "google.golang.org/grpc/credentials"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/credentials"
)

// etcdCertificateValidity is the lifetime of client certificates. They are renewed after half of it; open
// connections stay.
const etcdCertificateValidity = 24 * time.Hour

// etcdTLS has our client certificate and the CA of the members.
type etcdTLS struct {
	config  *tls.Config
	renewAt time.Time
}

// tlsConfig returns the configuration for all members of the cluster. It reads the CA if there is no
// certificate or it must be renewed.
func (e *etcdClients) tlsConfig(ctx context.Context) (*tls.Config, error) {
	e.mu.Lock()
	current := e.tls
	e.mu.Unlock()
	now := time.Now()
	if current != nil && now.Before(current.renewAt) {
		return current.config, nil
	}
	renewed, err := e.newTLS(ctx, now)
	if err != nil {
		return nil, caError{err}
	}
	e.mu.Lock()
	e.tls = renewed
	e.mu.Unlock()
	return renewed.config, nil
}

// caError means that no member can be reached because the CA is not available.
type caError struct{ error }

func (a caError) Unwrap() error { return a.error }

func (e *etcdClients) resetTLS() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.tls = nil
}

func (e *etcdClients) newTLS(ctx context.Context, now time.Time) (*etcdTLS, error) {
	name := client.ObjectKey{Namespace: e.cluster.Namespace, Name: credentials.SecretName(e.cluster.Name, credentials.EtcdCA)}
	secret := &corev1.Secret{}
	if err := e.secrets.Get(ctx, name, secret); err != nil {
		if apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("Secret %s does not exist; it must contain the CA of etcd, which is needed to read the state of its members", name)
		}
		return nil, fmt.Errorf("read Secret %s: %w", name, stableError(err))
	}
	authority, err := credentials.PairFromSecret(secret, credentials.EtcdCA, now)
	if err != nil {
		return nil, err
	}
	if !authority.HasKey() {
		return nil, fmt.Errorf("Secret %s has no %s, so no client certificate can be created to read the state of etcd's members; add the CA's private key", name, credentials.KeyKey)
	}
	pair, err := credentials.NewEtcdClient(authority, etcdCertificateValidity, now, rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("Secret %s: %w", name, err)
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, fmt.Errorf("Secret %s: %w", name, err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority.Cert)
	return &etcdTLS{
		config:  &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{certificate}, RootCAs: roots, NextProtos: []string{"h2"}},
		renewAt: now.Add(certificate.Leaf.NotAfter.Sub(now) / 2),
	}, nil
}

// establishedTLS are the gRPC credentials of a connection that has completed its TLS handshake.
type establishedTLS struct{ conn *tls.Conn }

func (a establishedTLS) ClientHandshake(_ context.Context, _ string, conn net.Conn) (net.Conn, grpccredentials.AuthInfo, error) {
	return conn, grpccredentials.TLSInfo{
		State:          a.conn.ConnectionState(),
		CommonAuthInfo: grpccredentials.CommonAuthInfo{SecurityLevel: grpccredentials.PrivacyAndIntegrity},
	}, nil
}

func (a establishedTLS) ServerHandshake(net.Conn) (net.Conn, grpccredentials.AuthInfo, error) {
	return nil, nil, errors.New("these credentials are for clients only")
}
func (a establishedTLS) Info() grpccredentials.ProtocolInfo {
	return grpccredentials.ProtocolInfo{SecurityProtocol: "tls"}
}
func (a establishedTLS) Clone() grpccredentials.TransportCredentials { return a }
func (a establishedTLS) OverrideServerName(string) error             { return nil }
