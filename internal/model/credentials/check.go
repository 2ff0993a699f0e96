// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// PairFromSecret reads a pair from its Secret and validates it: the PEM parses, the key matches the
// certificate, and a CA may sign and is valid at now. It validates Secrets of users and of controllers alike. A
// CA may come without tls.key (its key is stored elsewhere); Pair.Key is empty then. Errors name the Secret,
// the data key, the cause and the fix.
func PairFromSecret(secret *corev1.Secret, purpose Purpose, now time.Time) (Pair, error) {
	pair := Pair{Cert: secret.Data[CertKey], Key: secret.Data[KeyKey], NextCert: secret.Data[NextCertKey], NextKey: secret.Data[NextKeyKey]}
	if dataKey, err := checkPair(pair, purpose, now); err != nil {
		return Pair{}, fmt.Errorf("Secret %s/%s, key %s: %w", secret.Namespace, secret.Name, dataKey, err)
	}
	if err := checkSuccessor(pair, purpose, now); err != nil {
		return Pair{}, fmt.Errorf("Secret %s/%s, key %s: %w", secret.Namespace, secret.Name, NextCertKey, err)
	}
	return pair, nil
}

// Expiry returns when the certificate in a pair's Secret expires. It is zero for the keys of service accounts,
// and for a certificate that cannot be read.
func Expiry(secret *corev1.Secret, purpose Purpose) time.Time {
	if purpose == ServiceAccount {
		return time.Time{}
	}
	certificates, err := parseCertificates(secret.Data[CertKey])
	if err != nil {
		return time.Time{}
	}
	return certificates[0].NotAfter
}

// HasKey reports whether the private key is available to sign certificates.
func (p Pair) HasKey() bool { return len(p.Key) > 0 }

// checkPair also returns the data key that is invalid.
func checkPair(pair Pair, purpose Purpose, now time.Time) (string, error) {
	if len(pair.Cert) == 0 {
		return CertKey, errors.New("it is missing; add the PEM certificate, or delete the Secret to have one generated")
	}
	var public crypto.PublicKey
	if purpose == ServiceAccount {
		key, err := parsePublicKey(pair.Cert)
		if err != nil {
			return CertKey, err
		}
		public = key
	} else {
		certs, err := parseCertificates(pair.Cert)
		if err != nil {
			return CertKey, err
		}
		if err := checkCertificate(certs[0], purpose, now); err != nil {
			return CertKey, err
		}
		public = certs[0].PublicKey
	}
	if !pair.HasKey() {
		if purpose.keyMayBeMissing() {
			return "", nil
		}
		return KeyKey, errors.New("it is missing; add the PEM private key that belongs to " + CertKey)
	}
	key, err := publicKeyOf(pair.Key)
	if err != nil {
		return KeyKey, err
	}
	if !samePublicKey(key, public) {
		return KeyKey, errors.New("this private key does not belong to " + CertKey + "; put both of one pair into the Secret")
	}
	return "", nil
}

func checkCertificate(cert *x509.Certificate, purpose Purpose, now time.Time) error {
	if purpose.isAuthority() {
		// IsCA is also false without basic constraints (version 1 certificates); kubeadm refuses both.
		if !cert.IsCA {
			return fmt.Errorf("certificate %q is not a CA (basic constraints CA:TRUE is missing); supply a CA certificate", cert.Subject)
		}
		if cert.KeyUsage != 0 && cert.KeyUsage&x509.KeyUsageCertSign == 0 {
			return fmt.Errorf("certificate %q may not sign certificates (key usage keyCertSign is missing); supply a CA certificate that may", cert.Subject)
		}
	}
	if now.After(cert.NotAfter) {
		return fmt.Errorf("certificate %q expired at %s; replace it with a valid one", cert.Subject, cert.NotAfter.UTC().Format(time.RFC3339))
	}
	// Allow the same clock skew as for generated certificates.
	if now.Add(clockSkew).Before(cert.NotBefore) {
		return fmt.Errorf("certificate %q is not valid before %s; supply one that is valid now, or set the clock right", cert.Subject, cert.NotBefore.UTC().Format(time.RFC3339))
	}
	return nil
}

// CACertHashes returns the public key pins that a joining node checks the API server's CA against, one per
// certificate of the PEM bundle, in order: "sha256:" and the hex SHA-256 of the DER SubjectPublicKeyInfo, as in
// kubeadm.
func CACertHashes(certPEM []byte) ([]string, error) {
	certs, err := parseCertificates(certPEM)
	if err != nil {
		return nil, fmt.Errorf("hash CA: %w", err)
	}
	hashes := make([]string, 0, len(certs))
	for _, cert := range certs {
		sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
		hashes = append(hashes, "sha256:"+hex.EncodeToString(sum[:]))
	}
	return hashes, nil
}

// AreUnrelated reports whether two valid PEM bundles have no public key in common. A renewed certificate keeps its key, and each step of a
// rotation keeps one of the previous step.
func AreUnrelated(one, other []byte) bool {
	first, errFirst := parseCertificates(one)
	second, errSecond := parseCertificates(other)
	return errFirst == nil && errSecond == nil && !slices.ContainsFunc(first, func(a *x509.Certificate) bool {
		return slices.ContainsFunc(second, func(b *x509.Certificate) bool { return samePublicKey(a.PublicKey, b.PublicKey) })
	})
}

// parseCertificates returns at least one certificate. It refuses other PEM blocks: a private key in tls.crt
// would be copied, world-readable, to every node.
func parseCertificates(text []byte) ([]*x509.Certificate, error) {
	return certificateCache.GetOrParse(text, decodeCertificates)
}

func decodeCertificates(text []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for rest := text; ; {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("it holds a PEM block %q where only CERTIFICATE belongs; remove that block", block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d does not parse (%w); supply a PEM X.509 certificate", len(certs)+1, err)
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("it holds no PEM certificate; supply one that begins with -----BEGIN CERTIFICATE-----")
	}
	return certs, nil
}

// parsePublicKey accepts the formats that kube-apiserver accepts for service account keys: a public key or a
// certificate.
func parsePublicKey(text []byte) (crypto.PublicKey, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("it holds no PEM public key; supply one that begins with -----BEGIN PUBLIC KEY-----")
	}
	switch block.Type {
	case "PUBLIC KEY":
		key, err := x509.ParsePKIXPublicKey(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("the public key does not parse (%w); supply a PEM PKIX public key", err)
		}
		return key, nil
	case "RSA PUBLIC KEY":
		key, err := x509.ParsePKCS1PublicKey(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("the public key does not parse (%w); supply a PEM public key", err)
		}
		return key, nil
	case "CERTIFICATE":
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("the certificate does not parse (%w); supply a PEM public key", err)
		}
		return cert.PublicKey, nil
	}
	return nil, fmt.Errorf("it holds a PEM block %q; supply a PUBLIC KEY", block.Type)
}

// publicKeyOf returns the public half of a private key.
func publicKeyOf(private []byte) (crypto.PublicKey, error) {
	return publicKeyCache.GetOrParse(private, func(text []byte) (crypto.PublicKey, error) {
		key, err := parseKey(text)
		if err != nil {
			return nil, err
		}
		return key.Public(), nil
	})
}

func parseKey(text []byte) (crypto.Signer, error) {
	rest := text
	for {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			return nil, errors.New("it holds no PEM private key; supply one that begins with -----BEGIN PRIVATE KEY----- or its RSA or EC form, not encrypted")
		}
		var parsed any
		var err error
		switch block.Type {
		case "RSA PRIVATE KEY":
			parsed, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		case "EC PRIVATE KEY":
			parsed, err = x509.ParseECPrivateKey(block.Bytes)
		case "PRIVATE KEY":
			parsed, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		case "EC PARAMETERS": // openssl writes these before the key
			continue
		default:
			return nil, fmt.Errorf("it holds a PEM block %q; supply a private key that is not encrypted", block.Type)
		}
		if err != nil {
			// The parser's error may quote bytes of the key, so it is left out.
			return nil, fmt.Errorf("the %s does not parse; supply a PEM private key that is not encrypted", block.Type)
		}
		signer, ok := parsed.(crypto.Signer)
		if !ok {
			return nil, fmt.Errorf("keys of type %T cannot sign; supply an RSA or ECDSA key", parsed)
		}
		return signer, nil
	}
}

// parseAuthority returns the certificate and key to sign with; it fails if the pair has no key.
func parseAuthority(ca Pair) (*x509.Certificate, crypto.Signer, error) {
	certs, err := parseCertificates(ca.Cert)
	if err != nil {
		return nil, nil, fmt.Errorf("CA's %s: %w", CertKey, err)
	}
	if !ca.HasKey() {
		return nil, nil, errors.New("the CA's private key is kept outside the management cluster, so nothing can be signed with it here")
	}
	key, err := parseKey(ca.Key)
	if err != nil {
		return nil, nil, fmt.Errorf("CA's %s: %w", KeyKey, err)
	}
	if !samePublicKey(key.Public(), certs[0].PublicKey) {
		return nil, nil, fmt.Errorf("the CA's %s does not belong to its %s", KeyKey, CertKey)
	}
	return certs[0], key, nil
}

func samePublicKey(a, b crypto.PublicKey) bool {
	comparable, ok := a.(interface{ Equal(crypto.PublicKey) bool })
	return ok && comparable.Equal(b)
}
