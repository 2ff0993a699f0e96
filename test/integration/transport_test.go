// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"
)

// transport connects the controllers to the server. It records their writes and can delay their
// watches.
type transport struct {
	// watchDelay delays all events of delayedResources.
	watchDelay       time.Duration
	delayedResources []string
	// resync is the resync period of the caches; 0 means the default.
	resync time.Duration

	mu     sync.Mutex
	writes []string
	// plans counts the plans of the Cluster controller.
	plans atomic.Int64
}

// wrapConfig returns a configuration that uses the transport.
func (conn *transport) wrapConfig(config *rest.Config) *rest.Config {
	wrapped := rest.CopyConfig(config)
	wrapped.QPS = -1
	wrapped.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(request *http.Request) (*http.Response, error) {
			conn.recordWrite(request)
			response, err := next.RoundTrip(request)
			if err == nil && conn.watchDelay > 0 && request.URL.Query().Get("watch") != "" && conn.delays(request.URL.Path) {
				response.Body = &delayedBody{ReadCloser: response.Body, delay: conn.watchDelay}
			}
			return response, err
		})
	})
	return wrapped
}

func (conn *transport) delays(path string) bool {
	for _, resource := range conn.delayedResources {
		if strings.HasSuffix(path, "/"+resource) {
			return true
		}
	}
	return false
}

func (conn *transport) recordWrite(request *http.Request) {
	if request.Method == http.MethodGet || strings.Contains(request.URL.Path, "/events") || strings.Contains(request.URL.Path, "/leases") {
		return
	}
	conn.mu.Lock()
	defer conn.mu.Unlock()
	conn.writes = append(conn.writes, request.Method+" "+request.URL.Path)
}

// takeWrites returns the recorded writes in a namespace and clears the record.
func (conn *transport) takeWrites(namespace string) []string {
	conn.mu.Lock()
	defer conn.mu.Unlock()
	var here []string
	for _, write := range conn.writes {
		if strings.Contains(write, "/namespaces/"+namespace+"/") {
			here = append(here, write)
		}
	}
	conn.writes = nil
	return here
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(request *http.Request) (*http.Response, error) { return f(request) }

type delayedBody struct {
	io.ReadCloser
	delay time.Duration
}

func (b *delayedBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	time.Sleep(b.delay)
	return n, err
}
