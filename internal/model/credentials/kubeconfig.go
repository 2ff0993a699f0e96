// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

const (
	// AdminValidity is the lifetime of the admin client certificate in a generated kubeconfig.
	AdminValidity = 365 * 24 * time.Hour
	// renewBefore is the remaining lifetime below which the admin certificate is renewed.
	renewBefore = AdminValidity / 2
)

// ServerURL returns the API server's URL for kubeconfigs. IPv6 hosts have no brackets.
func ServerURL(host string, port int32) string {
	return "https://" + net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// NewKubeconfig generates the admin kubeconfig of a cluster, with a new key and a client certificate for CN
// kubernetes-admin, O system:masters. The certificate is valid for AdminValidity and never outlives the CA.
// server is a URL, see ServerURL. Store the result, and later call NeedsRenewal. It fails if ca has no key; the
// user supplies the kubeconfig Secret then.
func NewKubeconfig(cluster, server string, ca Pair, algorithm Algorithm, now time.Time, random io.Reader) ([]byte, error) {
	if err := checkServer(server); err != nil {
		return nil, fmt.Errorf("make kubeconfig of cluster %s: %w", cluster, err)
	}
	if !ca.HasKey() {
		return nil, fmt.Errorf("make kubeconfig of cluster %s: Secret %s has no %s, so no client certificate can be signed; create the Secret %s with an admin kubeconfig under the key %s",
			cluster, SecretName(cluster, ClusterCA), KeyKey, KubeconfigSecretName(cluster), KubeconfigKey)
	}
	client, err := newAdminCertificate(ca, algorithm, now, random)
	if err != nil {
		return nil, fmt.Errorf("make kubeconfig of cluster %s: %w", cluster, err)
	}
	user := cluster + "-admin"
	context := user + "@" + cluster
	config := clientcmdapi.NewConfig()
	config.Clusters[cluster] = &clientcmdapi.Cluster{Server: server, CertificateAuthorityData: ca.Cert}
	config.AuthInfos[user] = &clientcmdapi.AuthInfo{ClientCertificateData: client.Cert, ClientKeyData: client.Key}
	config.Contexts[context] = &clientcmdapi.Context{Cluster: cluster, AuthInfo: user}
	config.CurrentContext = context
	out, err := clientcmd.Write(*config)
	if err != nil {
		return nil, fmt.Errorf("encode kubeconfig of cluster %s: %w", cluster, err)
	}
	return out, nil
}

// KeepProxy returns a renewed kubeconfig with the proxy-url of the present one, which a user may have added. A present
// kubeconfig that cannot be read is no error, because the renewal repairs it.
func KeepProxy(renewed, present []byte) ([]byte, error) {
	before, err := clientcmd.Load(present)
	if err != nil {
		return renewed, nil
	}
	old := currentCluster(before)
	if old == nil || old.ProxyURL == "" {
		return renewed, nil
	}
	config, err := clientcmd.Load(renewed)
	if err != nil {
		return nil, fmt.Errorf("parse renewed kubeconfig: %w", err)
	}
	cluster := currentCluster(config)
	if cluster == nil {
		return nil, errors.New("parse renewed kubeconfig: its current context has no cluster")
	}
	cluster.ProxyURL = old.ProxyURL
	out, err := clientcmd.Write(*config)
	if err != nil {
		return nil, fmt.Errorf("encode renewed kubeconfig: %w", err)
	}
	return out, nil
}

// currentCluster returns nil if the current context or its cluster is missing.
func currentCluster(config *clientcmdapi.Config) *clientcmdapi.Cluster {
	context := config.Contexts[config.CurrentContext]
	if context == nil {
		return nil
	}
	return config.Clusters[context.Cluster]
}

// Kubeconfig holds the parts of a kubeconfig's current context that controllers use.
type Kubeconfig struct {
	Server string
	CAData []byte // PEM; nil if the file has none
	// ClientCertificate is nil if the user authenticates otherwise, by a token or a plugin.
	ClientCertificate *x509.Certificate
}

// ParseKubeconfig parses and validates a kubeconfig: the cluster and user of the current context exist, the
// server has a host, and the client certificate, if any, matches its key. It refuses paths to files, which
// would be on another machine.
func ParseKubeconfig(text []byte) (Kubeconfig, error) {
	return kubeconfigCache.GetOrParse(text, decodeKubeconfig)
}

func decodeKubeconfig(text []byte) (Kubeconfig, error) {
	const remedy = "; supply a kubeconfig as kubectl config view --raw --flatten --minify prints it"
	config, err := clientcmd.Load(text)
	if err != nil {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: %w%s", err, remedy)
	}
	context, found := config.Contexts[config.CurrentContext]
	if !found {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: current-context %q is not among its contexts%s", config.CurrentContext, remedy)
	}
	cluster, found := config.Clusters[context.Cluster]
	if !found {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: cluster %q of context %q is missing%s", context.Cluster, config.CurrentContext, remedy)
	}
	user, found := config.AuthInfos[context.AuthInfo]
	if !found {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: user %q of context %q is missing%s", context.AuthInfo, config.CurrentContext, remedy)
	}
	if cluster.CertificateAuthority != "" || user.ClientCertificate != "" || user.ClientKey != "" || user.TokenFile != "" {
		return Kubeconfig{}, errors.New("parse kubeconfig: it refers to files that are not part of it" + remedy)
	}
	if err := checkServer(cluster.Server); err != nil {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: %w%s", err, remedy)
	}
	out := Kubeconfig{Server: cluster.Server, CAData: cluster.CertificateAuthorityData}
	if len(user.ClientCertificateData) == 0 {
		return out, nil
	}
	certs, err := parseCertificates(user.ClientCertificateData)
	if err != nil {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: client-certificate-data: %w", err)
	}
	key, err := publicKeyOf(user.ClientKeyData)
	if err != nil {
		return Kubeconfig{}, fmt.Errorf("parse kubeconfig: client-key-data: %w", err)
	}
	if !samePublicKey(key, certs[0].PublicKey) {
		return Kubeconfig{}, errors.New("parse kubeconfig: client-key-data does not belong to client-certificate-data" + remedy)
	}
	out.ClientCertificate = certs[0]
	return out, nil
}

// RenewalTime returns when half of a client certificate's lifetime is over, so that NeedsRenewal reports it.
func RenewalTime(certificate *x509.Certificate) time.Time {
	return certificate.NotAfter.Add(-renewBefore)
}

// NeedsRenewal reports whether a generated kubeconfig must be replaced, and why: less than half of the client
// certificate's lifetime is left, or the server or the CA changed. A certificate that already lasts as long as
// its CA is kept, because a new one would expire on the same day. A kubeconfig without client certificate is
// the user's own and is never renewed for its age.
func NeedsRenewal(kubeconfig Kubeconfig, server string, ca Pair, now time.Time) (bool, string, error) {
	caCerts, err := parseCertificates(adminSigner(ca).Cert)
	if err != nil {
		return false, "", fmt.Errorf("check kubeconfig against CA: %w", err)
	}
	if kubeconfig.Server != server {
		return true, fmt.Sprintf("the server changed to %s from %s", server, kubeconfig.Server), nil
	}
	if !bytes.Equal(bytes.TrimSpace(kubeconfig.CAData), bytes.TrimSpace(ca.Cert)) {
		return true, "the cluster's CA changed", nil
	}
	cert := kubeconfig.ClientCertificate
	if cert == nil {
		return false, "", nil
	}
	signed := func([]byte) (struct{}, error) { return struct{}{}, cert.CheckSignatureFrom(caCerts[0]) }
	if _, err := signatureCache.GetOrParse(slices.Concat(cert.Raw, caCerts[0].Raw), signed); err != nil {
		return true, "the client certificate is not signed by the cluster's CA", nil
	}
	if cert.NotAfter.Sub(now) < renewBefore && cert.NotAfter.Before(caCerts[0].NotAfter) {
		return true, "the client certificate expires at " + cert.NotAfter.UTC().Format(time.RFC3339), nil
	}
	return false, "", nil
}

func checkServer(server string) error {
	parsed, err := url.Parse(server)
	if err != nil || parsed.Hostname() == "" || (parsed.Scheme != "https" && parsed.Scheme != "http") {
		return fmt.Errorf("server %q is not a URL such as https://192.0.2.1:6443", server)
	}
	return nil
}
