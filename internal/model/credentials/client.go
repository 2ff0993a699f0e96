// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"time"
)

// SignClient returns a client certificate in PEM for the key of a user. One from a rotation works during all of it, and afterwards.
func SignClient(ca Pair, subject pkix.Name, key crypto.PublicKey, validity time.Duration, now time.Time, random io.Reader) ([]byte, error) {
	caCert, caKey, err := parseAuthority(adminSigner(ca))
	if err != nil {
		return nil, err
	}
	der, err := Sign(clientTemplate(caCert, subject, validity, now), caCert, key, caKey, random)
	if err != nil {
		return nil, err
	}
	return withCrossCertificate(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), ca, random)
}

// AcceptsClient reports whether a server that trusts these authorities accepts the first certificate of a chain. Both are PEM.
func AcceptsClient(authorities, chain []byte, now time.Time) bool {
	certificates, err := decodeCertificates(chain)
	if err != nil {
		return false
	}
	roots, intermediates := x509.NewCertPool(), x509.NewCertPool()
	roots.AppendCertsFromPEM(authorities)
	intermediates.AppendCertsFromPEM(chain)
	_, err = certificates[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err == nil
}
