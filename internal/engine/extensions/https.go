// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

const (
	maxRequestBytes, maxResponseBytes = 20 << 20, 4 << 20
	// maxCalls is the number of calls that one extension gets at a time. Others wait for up to maxQueueTime.
	maxCalls, maxQueueTime = 16, 30 * time.Second
)

// ErrNotSent marks failures of the caller, which no failure policy covers.
var ErrNotSent = errors.New("the request was not sent")

// HTTPS sends requests to real extensions. The zero value is ready for use.
type HTTPS struct {
	// Services finds the programs that run beside slipway up; may be nil.
	Services client.Reader
	// APIServer passes on the calls of other Services, for processes outside the management cluster; may be nil.
	APIServer *rest.Config

	mu      sync.Mutex
	servers map[string]*server
}

// server has the connections to one extension.
type server struct {
	bundle    []byte
	transport *http.Transport
	slots     chan struct{}
}

func (h *HTTPS) serverOf(handler hooks.Handler) (*server, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	bundle := handler.Address.CABundle
	if known := h.servers[handler.Config]; known != nil && bytes.Equal(known.bundle, bundle) {
		return known, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if len(bundle) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(bundle) {
			return nil, errors.New("spec.clientConfig.caBundle has no certificate in PEM format")
		}
	}
	if h.servers == nil {
		h.servers = map[string]*server{}
	}
	h.servers[handler.Config] = &server{bundle: bundle, slots: make(chan struct{}, maxCalls), transport: &http.Transport{
		Proxy: proxyFor, TLSClientConfig: config, TLSHandshakeTimeout: hooks.MaxTimeoutSeconds * time.Second,
		MaxIdleConnsPerHost: maxCalls, IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: 64 << 10,
	}}
	return h.servers[handler.Config], nil
}

func proxyFor(request *http.Request) (*url.URL, error) {
	if strings.HasSuffix(request.URL.Hostname(), ".svc") {
		return nil, nil
	}
	return http.ProxyFromEnvironment(request)
}

// Send is a Transport.
func (h *HTTPS) Send(ctx context.Context, handler hooks.Handler, request []byte) ([]byte, error) {
	address, err := hooks.URLOf(handler.Address)
	if err != nil {
		return nil, err
	}
	to, err := h.serverOf(handler)
	if err != nil {
		return nil, err
	}
	select {
	case to.slots <- struct{}{}:
		defer func() { <-to.slots }()
	case <-time.After(maxQueueTime):
		return nil, fmt.Errorf("%w: the extension is busy with %d other calls", ErrNotSent, maxCalls)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if service := handler.Address.Service; service.Name != "" {
		port, err := h.loopbackPort(ctx, service)
		switch {
		case err != nil:
			return nil, err
		case port != 0:
			address.Host = fmt.Sprint("127.0.0.1:", port)
		case h.APIServer != nil:
			return h.sendThroughAPIServer(ctx, handler, address.Port(), request)
		}
	}
	return post(ctx, to.transport, address, handler, request)
}

// post follows no redirects.
func post(ctx context.Context, transport http.RoundTripper, base *url.URL, handler hooks.Handler, body []byte) ([]byte, error) {
	if len(body) > maxRequestBytes {
		return nil, fmt.Errorf("%w: it is larger than %d MiB", ErrNotSent, maxRequestBytes>>20)
	}
	timeout := time.Duration(handler.TimeoutSeconds) * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no answer within %s", timeout))
	defer cancel()
	address := base.JoinPath(handler.Path())
	query := address.Query()
	query.Set("timeout", timeout.String())
	address.RawQuery = query.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	// Hooks are idempotent. This repeats a request on an idle connection that the server has closed, and sends no header.
	request.Header["Idempotency-Key"] = nil
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, stableError(ctx, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("HTTP status %d %s", response.StatusCode, http.StatusText(response.StatusCode))
	}
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes+1))
	if err != nil {
		return nil, stableError(ctx, err)
	}
	if len(answer) > maxResponseBytes {
		return nil, fmt.Errorf("the response is larger than %d MiB", maxResponseBytes>>20)
	}
	return answer, nil
}

// stableError leaves out local ports and times, with which each failure would change a condition.
func stableError(ctx context.Context, err error) error {
	var lookup *net.DNSError
	var network *net.OpError
	var certificate x509.CertificateInvalidError
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &lookup):
		return fmt.Errorf("the name %s does not resolve", lookup.Name)
	case errors.As(err, &network) && network.Source != nil:
		return network.Err
	case errors.As(err, &certificate) && certificate.Reason == x509.Expired:
		return errors.New("its certificate has expired or is not valid yet")
	}
	return err
}
