// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"golang.org/x/net/http/httpproxy"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

const hostAptDir = "/etc/apt"

// host is the way in which this machine reaches and trusts mirrors.
type host struct {
	mirrors  Mirrors
	keys     openpgp.EntityList
	settings settings
	client   *releases.Client
	now      time.Time
}

func readHost(ctx context.Context) (*host, error) {
	mirrors, err := FindMirrors()
	if err != nil {
		return nil, err
	}
	keys, err := trustedKeys(hostKeyring, os.Getenv(KeyringEnvironment))
	if err != nil {
		return nil, err
	}
	// Only apt can read its configuration. A host without apt has none.
	dump, _ := exec.CommandContext(ctx, "apt-config", "dump").Output()
	apt := parseSettings(string(dump))
	client := &releases.Client{Transport: withLogins{apt.transport(), readLogins(hostAptDir)}, StallTimeout: timeout, RetryDelay: time.Second / 2}
	return &host{mirrors: mirrors, keys: keys, settings: apt, client: client, now: time.Now()}, nil
}

// timeout is short, so that a network that drops requests causes an error within a minute.
const timeout = 15 * time.Second

// settings are the options of the host's apt, by their names in lower case.
type settings map[string]string

// parseSettings reads the output of "apt-config dump".
func parseSettings(dump string) settings {
	s := settings{}
	for line := range strings.Lines(dump) {
		if name, value, found := strings.Cut(strings.TrimSpace(line), ` "`); found {
			s[strings.ToLower(name)] = strings.TrimSuffix(value, `";`)
		}
	}
	return s
}

func (s settings) off(name string) bool {
	return slices.Contains([]string{"false", "no", "off", "without", "disable", "0"}, strings.ToLower(s[strings.ToLower(name)]))
}

func (s settings) transport() *http.Transport {
	var proxies sync.Map // by server, so that a program that detects proxies runs once
	t := &http.Transport{
		Proxy: func(r *http.Request) (*url.URL, error) {
			once, _ := proxies.LoadOrStore(r.URL.Scheme+r.URL.Host, sync.OnceValues(func() (*url.URL, error) { return s.proxy(r.Context(), r.URL) }))
			return once.(func() (*url.URL, error))()
		},
		DialContext:           (&net.Dialer{Timeout: timeout}).DialContext,
		TLSHandshakeTimeout:   timeout,
		ResponseHeaderTimeout: timeout,
		IdleConnTimeout:       timeout,
		MaxIdleConnsPerHost:   ParallelDownloads,
	}
	t.RegisterProtocol("file", http.NewFileTransport(http.Dir("/")))
	for name, file := range s {
		if !strings.HasPrefix(name, "acquire::https::cainfo") {
			continue
		}
		if t.TLSClientConfig == nil {
			roots, _ := x509.SystemCertPool()
			t.TLSClientConfig = &tls.Config{RootCAs: cmp.Or(roots, x509.NewCertPool())}
		}
		authorities, _ := os.ReadFile(file) // without it, the error names the server's unknown authority
		t.TLSClientConfig.RootCAs.AppendCertsFromPEM(authorities)
	}
	return t
}

// proxy selects the proxy as apt does: the option for the server, a detected one, the general option, the
// environment. The options for http also apply to https.
func (s settings) proxy(ctx context.Context, address *url.URL) (*url.URL, error) {
	option := func(name string) string {
		return cmp.Or(s["acquire::"+address.Scheme+"::"+name], s["acquire::http::"+name])
	}
	proxy := option("proxy::" + strings.ToLower(address.Hostname()))
	if program := option("proxy-auto-detect"); proxy == "" && program != "" {
		output, _ := exec.CommandContext(ctx, program, address.String()).Output() // without output, it has found none
		proxy, _, _ = strings.Cut(strings.TrimSpace(string(output)), "\n")
	}
	config := httpproxy.FromEnvironment()
	proxy = cmp.Or(proxy, option("proxy"))
	switch proxy {
	case "DIRECT", "false":
		return nil, nil
	case "":
		config.HTTPSProxy = cmp.Or(config.HTTPSProxy, config.HTTPProxy)
	default:
		config.HTTPProxy, config.HTTPSProxy = proxy, proxy
	}
	return config.ProxyFunc()(address)
}
