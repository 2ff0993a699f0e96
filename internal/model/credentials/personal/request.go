// SPDX-License-Identifier: Apache-2.0

// Package personal has the rules for personal certificates of workload clusters: the request and its answer, names, and roles.
// docs/adr/0081-personal-kubeconfigs.md has the reasons.
package personal

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const (
	// SignerName is the signer of the CertificateSigningRequests with which users ask for personal certificates of workload clusters.
	SignerName   = "slipway.dev/personal"
	targetScheme = "slipway"
)

// EndpointCondition of an answered request has an Endpoint in JSON as its message.
const EndpointCondition certificatesv1.RequestConditionType = "Endpoint"

// The lifetimes of certificates. The API server accepts no request for a shorter one.
const (
	MinLifetime     = 10 * time.Minute
	DefaultLifetime = 8 * time.Hour
	MaxLifetime     = 24 * time.Hour
)

// Request asks for a certificate.
type Request struct {
	Cluster types.NamespacedName
	// Role is empty for the highest that the user may have.
	Role     Role
	Lifetime time.Duration
}

// Endpoint is the public part of a cluster's kubeconfig.
type Endpoint struct {
	Server        string `json:"server"`
	TLSServerName string `json:"tlsServerName,omitempty"`
	Authorities   []byte `json:"authorities,omitempty"`
	// Servers are the control planes behind a name. The personal roles cannot read them in the HostCluster.
	Servers []hostsv1.APIServer `json:"servers,omitempty"`
}

// Spec puts the whole request into fields that cannot change later. user is the sender's name in the management cluster.
func (r Request) Spec(user string, key crypto.Signer, random io.Reader) (certificatesv1.CertificateSigningRequestSpec, error) {
	target := &url.URL{Scheme: targetScheme, Opaque: r.Cluster.String() + "/" + string(r.Role)}
	der, err := x509.CreateCertificateRequest(random, &x509.CertificateRequest{Subject: pkix.Name{CommonName: user}, URIs: []*url.URL{target}}, key)
	return certificatesv1.CertificateSigningRequestSpec{
		Request:           pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}),
		SignerName:        SignerName,
		Usages:            []certificatesv1.KeyUsage{certificatesv1.UsageDigitalSignature, certificatesv1.UsageClientAuth},
		ExpirationSeconds: new(int32(r.Lifetime / time.Second)),
	}, err
}

// Parse returns the request with a capped lifetime, and the key to certify. The API server has checked the signature.
func Parse(spec certificatesv1.CertificateSigningRequestSpec) (Request, crypto.PublicKey, error) {
	block, _ := pem.Decode(spec.Request)
	if block == nil {
		return Request{}, nil, errors.New("the request is not PEM")
	}
	parsed, err := x509.ParseCertificateRequest(block.Bytes)
	switch {
	case err != nil:
		return Request{}, nil, fmt.Errorf("the request is invalid: %w", err)
	case spec.Username == "" || spec.Username == "system:anonymous":
		return Request{}, nil, errors.New("anonymous users get no certificate")
	// A backup tool creates the object again under its own name, whose rights must not pass to the holder of the key.
	case parsed.Subject.CommonName != spec.Username || len(parsed.Subject.Names) != 1:
		return Request{}, nil, fmt.Errorf("the subject must have only the common name of the sender, %q", spec.Username)
	case !isStrong(parsed.PublicKey):
		return Request{}, nil, errors.New("the key must be Ed25519, ECDSA of at least 256 bits, or RSA of at least 2048 bits")
	}
	var parts []string
	if len(parsed.URIs) == 1 && parsed.URIs[0].Scheme == targetScheme {
		parts = strings.Split(parsed.URIs[0].Opaque, "/")
	}
	if len(parts) != 3 || len(validation.IsDNS1123Label(parts[0]))+len(validation.IsDNS1123Subdomain(parts[1])) > 0 || Role(parts[2]).Candidates() == nil {
		return Request{}, nil, errors.New("the request needs one URI slipway:NAMESPACE/CLUSTER/ROLE, in which ROLE is viewer, admin or empty")
	}
	r := Request{Cluster: types.NamespacedName{Namespace: parts[0], Name: parts[1]}, Role: Role(parts[2]), Lifetime: DefaultLifetime}
	if spec.ExpirationSeconds != nil {
		r.Lifetime = min(max(time.Duration(*spec.ExpirationSeconds)*time.Second, MinLifetime), MaxLifetime)
	}
	return r, parsed.PublicKey, nil
}

// Refusal returns the reason why a request gets no certificate; nil if it has one, or may still get one.
func Refusal(object *certificatesv1.CertificateSigningRequest) error {
	for _, condition := range object.Status.Conditions {
		if condition.Type == certificatesv1.CertificateFailed || condition.Type == certificatesv1.CertificateDenied {
			return errors.New(cmp.Or(condition.Message, "the request was denied"))
		}
	}
	return nil
}

func isStrong(key crypto.PublicKey) bool {
	switch key := key.(type) {
	case *rsa.PublicKey:
		return key.N.BitLen() >= 2048
	case *ecdsa.PublicKey:
		return key.Params().BitSize >= 256
	case ed25519.PublicKey:
		return true
	}
	return false
}
