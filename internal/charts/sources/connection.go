// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

// connection has the settings for the server of one source.
type connection struct {
	source     helm.Source
	address    *url.URL
	credential auth.Credential
	transport  *http.Transport
}

func connect(ctx context.Context, source helm.Source) (*connection, error) {
	address, err := url.Parse(source.RepoURL)
	if err != nil || address.Hostname() == "" || !slices.Contains([]string{"https", "http", "oci"}, address.Scheme) {
		return nil, errors.New("repoURL must be an address that starts with https://, http:// or oci://")
	}
	credential, err := credentialFor(ctx, source, address)
	if err != nil {
		return nil, err
	}
	address.User = nil
	trust := &tls.Config{InsecureSkipVerify: source.InsecureSkipTLSVerify}
	if len(source.CA) > 0 {
		if trust.RootCAs, err = x509.SystemCertPool(); err != nil {
			trust.RootCAs = x509.NewCertPool()
		}
		if !trust.RootCAs.AppendCertsFromPEM(withoutBOM(source.CA)) {
			return nil, errors.New("the certificate authority of the repository is no certificate in PEM format")
		}
	}
	dialer := &net.Dialer{Timeout: 10 * time.Second, Control: func(_, address string, _ syscall.RawConn) error { return checkAddress(address) }}
	return &connection{source, address, credential, &http.Transport{
		Proxy: proxyFor, DialContext: dialer.DialContext, TLSClientConfig: trust, TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: time.Minute,
	}}, nil
}

func withoutBOM(text []byte) []byte { return bytes.TrimPrefix(text, []byte("\ufeff")) }

func credentialFor(ctx context.Context, source helm.Source, address *url.URL) (auth.Credential, error) {
	if source.Username != "" || source.Password != "" {
		// Secrets that are made from files end with a line break.
		return auth.Credential{Username: strings.TrimRight(source.Username, "\r\n"), Password: strings.TrimRight(source.Password, "\r\n")}, nil
	}
	if len(source.DockerConfig) == 0 {
		password, _ := address.User.Password()
		return auth.Credential{Username: address.User.Username(), Password: password}, nil
	}
	// This store runs no credential helpers. Its errors can quote a password.
	store, err := credentials.NewMemoryStoreFromDockerConfig(withoutBOM(source.DockerConfig))
	if err != nil {
		return auth.EmptyCredential, errors.New(`the credentials are no config.json of the form {"auths": {"HOST": {"username": "...", "password": "..."}}}`)
	}
	hosts := []string{address.Host}
	if hub := []string{"docker.io", "index.docker.io", "registry-1.docker.io"}; slices.Contains(hub, address.Host) {
		hosts = append(hosts, hub...)
	}
	for _, host := range hosts {
		if found, err := store.Get(ctx, host); err != nil || found != auth.EmptyCredential {
			return found, err
		}
	}
	return auth.EmptyCredential, nil
}

// proxyFor decides for each request, because an index or a redirect can lead to another host.
func proxyFor(request *http.Request) (*url.URL, error) {
	if proxy := proxies.ForServer(request.URL.String()); proxy != nil {
		return proxy(request)
	}
	return nil, nil
}

// checkAddress refuses the range in which clouds serve the credentials of a machine.
func checkAddress(address string) error {
	if parsed, err := netip.ParseAddrPort(address); err == nil && parsed.Addr().Unmap().IsLinkLocalUnicast() {
		return errors.New("a repository cannot have a link-local address")
	}
	return nil
}

func checkRedirect(request *http.Request, via []*http.Request) error {
	request.Header.Del("Referer") // its query can contain a token
	if origin(request.URL) != origin(via[0].URL) {
		request.Header.Del("Authorization")
	}
	switch {
	case len(via) >= 10:
		return errors.New("too many redirects")
	case via[0].URL.Scheme == "https" && request.URL.Scheme != "https":
		return errors.New("the server redirects to an address without TLS")
	}
	return nil
}

func origin(address *url.URL) [3]string {
	port := cmp.Or(address.Port(), map[string]string{"http": "80", "https": "443"}[address.Scheme])
	return [3]string{address.Scheme, strings.ToLower(address.Hostname()), port}
}

var privateParts = regexp.MustCompile(`(://)(?:[^/\s"]*@)?([^?\s"]*)(?:\?[^\s"]*)?`)

// publicText removes the passwords and queries of URLs, and shortens the messages of servers.
func publicText(err error) string {
	return fmt.Sprintf("%.1000s", privateParts.ReplaceAllString(err.Error(), "$1$2"))
}
