// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net"
	"time"
)

// NewWebhookAuthority generates a CA for the serving certificates of a webhook.
func NewWebhookAuthority(name string, validity time.Duration, now time.Time, random io.Reader) (Pair, error) {
	key, err := newKey(ECDSAP256, random)
	if err != nil {
		return Pair{}, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSkew).UTC(), NotAfter: now.Add(validity).UTC(),
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	return signCertificate(template, template, key, key, random)
}

// NewServingCertificate signs a certificate for DNS names and IP addresses. It is valid as long as its CA.
func NewServingCertificate(ca Pair, hosts []string, random io.Reader) (Pair, error) {
	caCert, caKey, err := parseAuthority(ca)
	if err != nil {
		return Pair{}, err
	}
	key, err := newKey(ECDSAP256, random)
	if err != nil {
		return Pair{}, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "webhook"}, NotBefore: caCert.NotBefore, NotAfter: caCert.NotAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, BasicConstraintsValid: true,
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return signCertificate(template, caCert, key, caKey, random)
}
