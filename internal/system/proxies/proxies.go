// SPDX-License-Identifier: Apache-2.0

package proxies

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"

	"golang.org/x/net/http/httpproxy"
)

// Func selects the proxy for a request, as http.Transport does. It returns nil for a direct connection.
type Func = func(*http.Request) (*url.URL, error)

// ForServer returns the Func for clients of a server. It is nil if the variables name no proxy for the server, so that
// clients can share connections.
func ForServer(server string) Func {
	variables := httpproxy.FromEnvironment().ProxyFunc()
	if address, err := url.Parse(server); err == nil {
		if proxy, err := variables(address); proxy == nil && err == nil {
			return nil
		}
	}
	return func(request *http.Request) (*url.URL, error) {
		proxy, err := variables(request.URL)
		if proxy == nil || err != nil {
			return nil, err
		}
		// Networks can appear while the client exists, such as after a restart of the container engine.
		if address, err := netip.ParseAddr(request.URL.Hostname()); err == nil && ownNetworks.contain(address) {
			return nil, nil
		}
		return proxy, nil
	}
}

// Direct is the Func of clients that never use a proxy.
func Direct(*http.Request) (*url.URL, error) { return nil, nil }

// Parse returns the address of a proxy. The error does not contain the address, which may include a password, and completes
// the sentence "the value is ...".
func Parse(address string) (*url.URL, error) {
	parsed, err := url.Parse(address)
	if err != nil || parsed.Hostname() == "" || !slices.Contains([]string{"http", "https", "socks5"}, parsed.Scheme) {
		return nil, errors.New("not the address of a proxy: write it like http://proxy.example.com:3128 (http, https or socks5), with special characters of a password percent-encoded")
	}
	return parsed, nil
}
