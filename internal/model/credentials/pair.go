// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"runtime"
	"time"
)

// Algorithm is a key algorithm, named as in kubeadm's encryptionAlgorithm.
type Algorithm string

// The algorithms that kubeadm accepts. The empty Algorithm means RSA2048, kubeadm's default.
const (
	RSA2048   Algorithm = "RSA-2048"
	RSA3072   Algorithm = "RSA-3072"
	RSA4096   Algorithm = "RSA-4096"
	ECDSAP256 Algorithm = "ECDSA-P256"
	ECDSAP384 Algorithm = "ECDSA-P384"
)

const (
	// DefaultCAValidity is the lifetime of a CA without caCertificateValidityPeriodDays.
	DefaultCAValidity = 10 * 365 * 24 * time.Hour
	// clockSkew is how long before now certificates start to be valid, because clocks of machines may be
	// behind.
	clockSkew = 5 * time.Minute
)

// Pair is a certificate (for service accounts, a public key) and its private key, both PEM. Key is empty for a
// CA whose key is stored outside the management cluster.
type Pair struct {
	Cert []byte
	Key  []byte
	// NextCert and NextKey are the successor during a rotation; see Stage.
	NextCert, NextKey []byte
}

// String leaves out the private key.
func (p Pair) String() string {
	return fmt.Sprintf("Pair{Cert: %d bytes, Key: %d bytes}", len(p.Cert), len(p.Key))
}

// GoString leaves out the private key for %#v too.
func (p Pair) GoString() string { return p.String() }

// NewPair generates one of Purposes: a self-signed CA, or the service account keys, which have no validity.
// RSA-2048 takes some tenths of a second. Go's crypto packages may use the system's randomness instead of
// random (since Go 1.26 for keys), so a fixed reader does not make keys repeatable. A validity of zero means
// DefaultCAValidity.
func NewPair(purpose Purpose, algorithm Algorithm, validity time.Duration, now time.Time, random io.Reader) (Pair, error) {
	switch {
	case purpose == ServiceAccount:
		return newServiceAccountKeys(algorithm, random)
	case purpose.isAuthority():
		return newAuthority(purpose, algorithm, validity, now, random)
	}
	return Pair{}, fmt.Errorf("make key pair %q: only the user can supply it; create the Secret <cluster>-%s with %s and %s", purpose, purpose, CertKey, KeyKey)
}

func newAuthority(purpose Purpose, algorithm Algorithm, validity time.Duration, now time.Time, random io.Reader) (Pair, error) {
	if validity == 0 {
		validity = DefaultCAValidity
	}
	if validity < 0 {
		return Pair{}, fmt.Errorf("make %s CA: validity %s is negative", purpose, validity)
	}
	key, err := newKey(algorithm, random)
	if err != nil {
		return Pair{}, fmt.Errorf("make %s CA: %w", purpose, err)
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: purpose.commonName()},
		// kubeadm adds a SAN to its CAs too: etcd's Go clients and newer verifiers ignore common names.
		DNSNames:              []string{purpose.commonName()},
		NotBefore:             now.Add(-clockSkew).UTC(),
		NotAfter:              now.Add(validity).UTC(),
		KeyUsage:              x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment | x509.KeyUsageCertSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
	}
	return signCertificate(template, template, key, key, random)
}

func newServiceAccountKeys(algorithm Algorithm, random io.Reader) (Pair, error) {
	key, err := newKey(algorithm, random)
	if err != nil {
		return Pair{}, fmt.Errorf("make service account keys: %w", err)
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return Pair{}, fmt.Errorf("encode service account public key: %w", err)
	}
	private, err := encodeKey(key)
	if err != nil {
		return Pair{}, err
	}
	return Pair{Cert: pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}), Key: private}, nil
}

// newClientCertificate signs a client certificate for a new key.
func newClientCertificate(ca Pair, subject pkix.Name, algorithm Algorithm, validity time.Duration, now time.Time, random io.Reader) (Pair, error) {
	caCert, caKey, err := parseAuthority(ca)
	if err != nil {
		return Pair{}, err
	}
	key, err := newKey(algorithm, random)
	if err != nil {
		return Pair{}, err
	}
	return signCertificate(clientTemplate(caCert, subject, validity, now), caCert, key, caKey, random)
}

// clientTemplate expires with the CA at the latest, because verifiers refuse the chain after that, and the shown date should be
// the effective one.
func clientTemplate(caCert *x509.Certificate, subject pkix.Name, validity time.Duration, now time.Time) *x509.Certificate {
	notBefore, notAfter := now.Add(-clockSkew).UTC(), now.Add(validity).UTC()
	if notBefore.Before(caCert.NotBefore) {
		notBefore = caCert.NotBefore
	}
	if notAfter.After(caCert.NotAfter) {
		notAfter = caCert.NotAfter
	}
	return &x509.Certificate{
		Subject:               subject,
		NotBefore:             notBefore,
		NotAfter:              notAfter,
		KeyUsage:              x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
}

// Sign gives a template a random serial number and signs it for a key. It returns the certificate in DER.
func Sign(template, parent *x509.Certificate, key crypto.PublicKey, parentKey crypto.PrivateKey, random io.Reader) (der []byte, err error) {
	if template.SerialNumber, err = newSerial(random); err == nil {
		der, err = x509.CreateCertificate(random, template, parent, key, parentKey)
	}
	if err != nil {
		return nil, fmt.Errorf("sign certificate %q: %w", template.Subject.CommonName, err)
	}
	return der, nil
}

// signCertificate creates and signs the certificate for key and encodes both.
func signCertificate(template, parent *x509.Certificate, key, parentKey crypto.Signer, random io.Reader) (Pair, error) {
	der, err := Sign(template, parent, key.Public(), parentKey, random)
	if err != nil {
		return Pair{}, err
	}
	private, err := encodeKey(key)
	if err != nil {
		return Pair{}, err
	}
	return Pair{Cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), Key: private}, nil
}

func newKey(algorithm Algorithm, random io.Reader) (crypto.Signer, error) {
	switch algorithm {
	case "", RSA2048:
		return newRSAKey(random, 2048)
	case RSA3072:
		return newRSAKey(random, 3072)
	case RSA4096:
		return newRSAKey(random, 4096)
	case ECDSAP256:
		return ecdsa.GenerateKey(elliptic.P256(), random)
	case ECDSAP384:
		return ecdsa.GenerateKey(elliptic.P384(), random)
	}
	return nil, fmt.Errorf("encryption algorithm %q is not one of %s, %s, %s, %s, %s", algorithm, RSA2048, RSA3072, RSA4096, ECDSAP256, ECDSAP384)
}

// rsaSearches leaves one processor free, because all other goroutines would wait for the searches at each of their steps.
var rsaSearches = make(chan struct{}, max(runtime.GOMAXPROCS(0)-1, 1))

func newRSAKey(random io.Reader, bits int) (crypto.Signer, error) {
	rsaSearches <- struct{}{}
	defer func() { <-rsaSearches }()
	return rsa.GenerateKey(random, bits)
}

// newSerial returns a random positive serial number of at most 127 bits (RFC 5280 allows 20 octets, and not
// zero).
func newSerial(random io.Reader) (*big.Int, error) {
	octets := make([]byte, 16)
	if _, err := io.ReadFull(random, octets); err != nil {
		return nil, fmt.Errorf("read randomness for a serial number: %w", err)
	}
	octets[0] &= 0x7f
	serial := new(big.Int).SetBytes(octets)
	if serial.Sign() == 0 {
		return nil, errors.New("read randomness for a serial number: the source gives only zeros")
	}
	return serial, nil
}

// encodeKey uses the PEM forms of kubeadm: PKCS #1 for RSA, SEC 1 for elliptic curves.
func encodeKey(key crypto.Signer) ([]byte, error) {
	switch k := key.(type) {
	case *rsa.PrivateKey:
		return pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(k)}), nil
	case *ecdsa.PrivateKey:
		der, err := x509.MarshalECPrivateKey(k)
		if err != nil {
			return nil, fmt.Errorf("encode private key: %w", err)
		}
		return pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), nil
	}
	return nil, fmt.Errorf("encode private key: %T has no PEM form here", key)
}
