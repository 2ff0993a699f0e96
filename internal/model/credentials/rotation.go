// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"slices"
	"time"

	"k8s.io/client-go/tools/clientcmd"
)

// Stage is the progress of a pair in a rotation. In every stage, Cert lists all that is trusted, and its first entry belongs
// to Key. Machines of two consecutive stages accept each other.
type Stage string

// The stages in order. Single follows NewSigns again.
const (
	// Single is a pair outside of a rotation.
	Single Stage = "Single"
	// OldSigns trusts both pairs. NextCert and NextKey are the new one.
	OldSigns Stage = "OldSigns"
	// NewSigns trusts both pairs. NextCert and Key are the new one.
	NewSigns Stage = "NewSigns"
)

// Stage returns the progress of the pair in a rotation.
func (p Pair) Stage() Stage {
	switch {
	case len(p.NextCert) == 0:
		return Single
	case len(p.NextKey) > 0:
		return OldSigns
	default:
		return NewSigns
	}
}

// WithSuccessor moves a pair from Single to OldSigns.
func (p Pair) WithSuccessor(next Pair) Pair {
	return Pair{Cert: slices.Concat(bytes.TrimSpace(p.Cert), []byte("\n"), next.Cert), Key: p.Key, NextCert: next.Cert, NextKey: next.Key}
}

// Advance moves a pair from OldSigns to NewSigns, or from NewSigns to Single.
func (p Pair) Advance() Pair {
	switch p.Stage() {
	case OldSigns:
		return Pair{Cert: slices.Concat(p.NextCert, bytes.Replace(p.Cert, p.NextCert, nil, 1)), Key: p.NextKey, NextCert: p.NextCert}
	case NewSigns:
		return Pair{Cert: p.NextCert, Key: p.Key}
	default:
		return p
	}
}

// checkSuccessor finds Secrets that were partly overwritten during a rotation, such as by a tool that applies tls.crt and
// tls.key again. Machines created from them would not trust the others.
func checkSuccessor(pair Pair, purpose Purpose, now time.Time) error {
	if pair.Stage() == Single {
		return nil
	}
	if _, err := checkPair(pair.Advance(), purpose, now); err != nil || !bytes.Contains(pair.Cert, pair.NextCert) {
		return errors.New("it is invalid or does not match the other keys; undo the changes to this Secret since the CA rotation began")
	}
	return nil
}

// IsIntermediate reports whether another authority has issued the certificate of an authority.
func (p Pair) IsIntermediate() bool {
	certificates, err := parseCertificates(p.Cert)
	return err == nil && !bytes.Equal(certificates[0].RawIssuer, certificates[0].RawSubject)
}

// adminSigner returns the authority that signs admin certificates. That is the successor as soon as it exists, so that one
// kubeconfig works during the whole rotation and afterwards, unless the old authority forbids intermediates.
func adminSigner(ca Pair) Pair {
	if certificates, err := parseCertificates(ca.Cert); ca.Stage() != OldSigns || err != nil || certificates[0].MaxPathLenZero {
		return ca
	}
	return Pair{Cert: ca.NextCert, Key: ca.NextKey}
}

func newAdminCertificate(ca Pair, algorithm Algorithm, now time.Time, random io.Reader) (Pair, error) {
	subject := pkix.Name{CommonName: "kubernetes-admin", Organization: []string{"system:masters"}}
	admin, err := newClientCertificate(adminSigner(ca), subject, algorithm, AdminValidity, now, random)
	if err != nil {
		return Pair{}, err
	}
	admin.Cert, err = withCrossCertificate(admin.Cert, ca, random)
	return admin, err
}

// withCrossCertificate completes a client certificate of adminSigner. One of the successor comes with a certificate for the successor
// from the old authority, for API servers that trust only the old one.
func withCrossCertificate(certificate []byte, ca Pair, random io.Reader) ([]byte, error) {
	signer := adminSigner(ca)
	if bytes.Equal(signer.Cert, ca.Cert) {
		return certificate, nil
	}
	old, oldKey, err := parseAuthority(ca)
	if err != nil {
		return nil, err
	}
	next, nextKey, err := parseAuthority(signer)
	if err != nil {
		return nil, err
	}
	template := *next
	template.SignatureAlgorithm, template.AuthorityKeyId = x509.UnknownSignatureAlgorithm, old.SubjectKeyId
	crossSigned, err := signCertificate(&template, old, nextKey, oldKey, random)
	if err != nil {
		return nil, err
	}
	return slices.Concat(certificate, crossSigned.Cert), nil
}

// WithAuthorities returns a kubeconfig whose clusters trust exactly the given certificates; the same text if they do already.
func WithAuthorities(kubeconfig string, certificates []byte) (string, error) {
	config, err := clientcmd.Load([]byte(kubeconfig))
	if err != nil || len(config.Clusters) == 0 {
		return "", errors.New("it is not a kubeconfig with a cluster")
	}
	changed := false
	for _, cluster := range config.Clusters {
		changed = changed || !bytes.Equal(cluster.CertificateAuthorityData, certificates)
		cluster.CertificateAuthorityData = certificates
	}
	if !changed {
		return kubeconfig, nil
	}
	text, err := clientcmd.Write(*config)
	return string(text), err
}
