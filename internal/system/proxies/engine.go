// SPDX-License-Identifier: Apache-2.0

package proxies

import (
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/moby/moby/client"
)

const dialTimeout = 10 * time.Second

// EngineOptions returns the options of a client for the container engine at an address in the format of DOCKER_HOST. The client
// ignores the variables for proxies, because it also needs direct connections, to run commands in containers.
func EngineOptions(host string) []client.Opt {
	if strings.HasPrefix(host, "unix://") || strings.HasPrefix(host, "npipe://") {
		return []client.Opt{client.WithTLSClientConfigFromEnv(), client.WithHost(host)}
	}
	direct := &http.Client{
		// Without DialContext, the transport would have settings for TLS, and the client would use it.
		Transport:     &http.Transport{DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, MaxIdleConns: 6, IdleConnTimeout: 30 * time.Second},
		CheckRedirect: client.CheckRedirect,
	}
	// WithHost sets the proxies of the variables in the current HTTP client. The options after it replace that client.
	return []client.Opt{client.WithHost(host), client.WithHTTPClient(direct), client.WithTLSClientConfigFromEnv()}
}
