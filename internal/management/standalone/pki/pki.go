// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

const (
	authorityLifetime   = 10 * 365 * 24 * time.Hour
	CertificateLifetime = 365 * 24 * time.Hour
	// renewBefore is long enough that certificates never expire if the cluster starts at least every
	// four months.
	renewBefore = CertificateLifetime / 3
	// backdate allows small clock differences, for example after a suspend.
	backdate = 5 * time.Minute
)

type authority struct {
	certificate *x509.Certificate
	key         crypto.Signer
}

// certificateSpec describes a certificate. A certificate that does not match is replaced.
type certificateSpec struct {
	file         string // without extension
	authority    string // file of its authority
	commonName   string
	organization string // group of a client certificate; optional
	hosts        []string
	usages       []x509.ExtKeyUsage
}

// Files in pki/, without extension.
const (
	AuthorityFile           = "ca"
	EtcdAuthorityFile       = "etcd-ca"
	APIServerFile           = "kube-apiserver"
	EtcdFile                = "etcd"
	APIServerEtcdClientFile = "kube-apiserver-etcd-client"
	SlipwayEtcdClientFile   = "slipway-etcd-client"
	AdminFile               = "admin"
	ControllersFile         = "slipway-controllers"
	ControllerManagerFile   = "kube-controller-manager"
	WebhookFile             = "slipway-webhook"
	ServiceAccountFile      = "service-account"
)

// Users in RBAC rules.
const (
	// ControllersUser is the user of ControllersConfig. It has only the permissions of the RBAC objects
	// in Options.Objects.
	ControllersUser = "slipway:controllers"
	// The API server authorizes all requests of adminGroup, so that an administrator can repair RBAC
	// rules.
	AdminUser             = "slipway:admin"
	adminGroup            = "system:masters"
	ControllerManagerUser = "system:kube-controller-manager"
	// APIServerUser is the user of kube-apiserver's requests to itself.
	APIServerUser = "system:apiserver"
)

// CertificateSpecs describes all certificates, for the addresses and names of the API server.
func CertificateSpecs(apiServerHosts []string) []certificateSpec {
	client := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	return []certificateSpec{
		{file: APIServerFile, authority: AuthorityFile, commonName: "kube-apiserver",
			hosts: apiServerHosts, usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}},
		{file: WebhookFile, authority: AuthorityFile, commonName: "slipway-webhook", hosts: []string{"127.0.0.1"},
			usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}},
		// etcd uses this certificate for clients and for its peer listener. No other process has a peer
		// certificate.
		{file: EtcdFile, authority: EtcdAuthorityFile, commonName: "etcd", hosts: []string{"127.0.0.1", "localhost"},
			usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}},
		{file: APIServerEtcdClientFile, authority: EtcdAuthorityFile, commonName: "kube-apiserver", usages: client},
		{file: SlipwayEtcdClientFile, authority: EtcdAuthorityFile, commonName: "slipway", usages: client},
		{file: AdminFile, authority: AuthorityFile, commonName: AdminUser, organization: adminGroup, usages: client},
		{file: ControllersFile, authority: AuthorityFile, commonName: ControllersUser, usages: client},
		{file: ControllerManagerFile, authority: AuthorityFile, commonName: ControllerManagerUser, usages: client},
	}
}

// Ensure creates or renews certificates that are missing, expire soon or do not match their spec,
// and returns the names of the files. It replaces authorities only with mayReplaceAuthority, because
// running processes trust the old ones.
func Ensure(home datadir.Dir, specs []certificateSpec, now time.Time, mayReplaceAuthority bool) ([]string, error) {
	var written []string
	authorities := map[string]authority{}
	for _, name := range []string{AuthorityFile, EtcdAuthorityFile} {
		ca, made, err := ensureAuthority(home, name, now, mayReplaceAuthority)
		if err != nil {
			return nil, err
		}
		if made {
			written = append(written, name)
		}
		authorities[name] = ca
	}
	for _, spec := range specs {
		made, err := ensureCertificate(home, spec, authorities[spec.authority], now)
		if err != nil {
			return nil, err
		}
		if made {
			written = append(written, spec.file)
		}
	}
	made, err := ensureServiceAccountKey(home)
	if err != nil {
		return nil, err
	}
	if made {
		written = append(written, ServiceAccountFile)
	}
	return written, nil
}

func ensureAuthority(home datadir.Dir, name string, now time.Time, mayReplace bool) (authority, bool, error) {
	pair, err := tls.LoadX509KeyPair(home.CertificatePath(name), home.KeyPath(name))
	if err == nil {
		signer, ok := pair.PrivateKey.(crypto.Signer)
		if ok && pair.Leaf.IsCA && (!mayReplace || now.Add(renewBefore).Before(pair.Leaf.NotAfter)) {
			return authority{certificate: pair.Leaf, key: signer}, false, nil
		}
	} else if _, statErr := os.Stat(home.CertificatePath(name)); statErr == nil {
		// A crash cannot cause this, because the key is written first. A new authority would invalidate
		// all copied kubeconfigs, so the user decides.
		return authority{}, false, fmt.Errorf("load certificate authority %s: %w: restore the matching key %s, "+
			"or delete %s to create a new CA (copied kubeconfigs will stop working)",
			home.CertificatePath(name), err, home.KeyPath(name), home.CertificatePath(name))
	}
	if !mayReplace {
		return authority{}, false, fmt.Errorf("certificate authority %s was deleted while the management cluster runs: to create a new one, run: %s && %s",
			home.CertificatePath(name), home.Command("down"), home.Command("up"))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return authority{}, false, fmt.Errorf("generate key of %s: %w", name, err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "slipway-" + name, Organization: []string{"slipway"}},
		NotBefore:             now.Add(-backdate),
		NotAfter:              now.Add(authorityLifetime),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
	}
	certificate, err := writePair(home, name, template, template, key, key)
	if err != nil {
		return authority{}, false, err
	}
	return authority{certificate: certificate, key: key}, true, nil
}

func ensureCertificate(home datadir.Dir, spec certificateSpec, ca authority, now time.Time) (bool, error) {
	if reason := replacementReason(home, spec, ca, now); reason == "" {
		return false, nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return false, fmt.Errorf("generate key of %s: %w", spec.file, err)
	}
	end := now.Add(CertificateLifetime)
	if end.After(ca.certificate.NotAfter) {
		end = ca.certificate.NotAfter
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: spec.commonName},
		NotBefore:   now.Add(-backdate),
		NotAfter:    end,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: spec.usages,
	}
	if spec.organization != "" {
		template.Subject.Organization = []string{spec.organization}
	}
	for _, host := range spec.hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	_, err = writePair(home, spec.file, template, ca.certificate, key, ca.key)
	return err == nil, err
}

// replacementReason returns nothing if the certificate can still be used.
func replacementReason(home datadir.Dir, spec certificateSpec, ca authority, now time.Time) string {
	pair, err := tls.LoadX509KeyPair(home.CertificatePath(spec.file), home.KeyPath(spec.file))
	if err != nil {
		return err.Error() // missing, or incomplete after a crash
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca.certificate)
	if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: spec.usages[:1]}); err != nil {
		return err.Error()
	}
	if !now.Add(renewBefore).Before(pair.Leaf.NotAfter) && pair.Leaf.NotAfter.Before(ca.certificate.NotAfter) {
		return "expires soon"
	}
	if pair.Leaf.Subject.CommonName != spec.commonName {
		return "wrong subject"
	}
	if spec.organization != "" && !slices.Equal(pair.Leaf.Subject.Organization, []string{spec.organization}) {
		return "wrong group"
	}
	for _, host := range spec.hosts {
		if err := pair.Leaf.VerifyHostname(host); err != nil {
			return err.Error()
		}
	}
	return ""
}

// writePair writes the key first, so that a certificate without a key always means a lost key.
func writePair(home datadir.Dir, name string, template, parent *x509.Certificate, key, parentKey crypto.Signer) (*x509.Certificate, error) {
	raw, err := credentials.Sign(template, parent, key.Public(), parentKey, rand.Reader)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, fmt.Errorf("parse certificate %s: %w", name, err)
	}
	if err := writeKey(home.KeyPath(name), key); err != nil {
		return nil, err
	}
	encoded := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})
	return certificate, datadir.WriteFile(home.CertificatePath(name), encoded, 0o600)
}

func writeKey(path string, key crypto.Signer) error {
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("encode key %s: %w", path, err)
	}
	return datadir.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), 0o600)
}

// ensureServiceAccountKey creates the key that signs service account tokens.
func ensureServiceAccountKey(home datadir.Dir) (bool, error) {
	path := home.KeyPath(ServiceAccountFile)
	content, err := os.ReadFile(path)
	if err == nil {
		block, _ := pem.Decode(content)
		if block == nil {
			return false, fmt.Errorf("parse %s: no PEM block: delete it to create a new key (service account tokens will stop working)", path)
		}
		if _, err := x509.ParseECPrivateKey(block.Bytes); err != nil {
			return false, fmt.Errorf("parse %s: %w: delete it to create a new key (service account tokens will stop working)", path, err)
		}
		return false, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read %s: %w", path, err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return false, fmt.Errorf("generate service account key: %w", err)
	}
	// kube-apiserver derives the public key only from this format.
	raw, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return false, fmt.Errorf("encode key %s: %w", path, err)
	}
	return true, datadir.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: raw}), 0o600)
}

// APIServerHosts returns the names for the API server's certificate: loopback, the names inside a
// cluster, and the other addresses that it listens on.
func APIServerHosts(listen net.IP) []string {
	hosts := []string{"127.0.0.1", "::1", "localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc",
		"kubernetes.default.svc.cluster.local", apiServerServiceIP}
	if !listen.IsUnspecified() {
		hosts = append(hosts, listen.String())
	}
	if listen.IsUnspecified() {
		if name, err := os.Hostname(); err == nil && name != "" {
			hosts = append(hosts, name)
		}
		addresses, _ := net.InterfaceAddrs()
		for _, address := range addresses {
			if network, ok := address.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
				hosts = append(hosts, network.IP.String())
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

const apiServerServiceIP = "10.96.0.1"
