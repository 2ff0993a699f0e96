// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// defaultTransport is shared by all clients without a transport of their own, so that they share
// connections.
var defaultTransport = sync.OnceValue(func() http.RoundTripper {
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: 10 * time.Second, KeepAlive: 30 * time.Second}).DialContext,
		ForceAttemptHTTP2:   true,
		MaxIdleConns:        10,
		IdleConnTimeout:     30 * time.Second,
		TLSHandshakeTimeout: 10 * time.Second,
	}
	transport.RegisterProtocol("file", http.NewFileTransport(http.Dir("/")))
	return transport
})

// get requests a file from an offset to its end.
func (c *Client) get(ctx context.Context, from *url.URL, offset int64) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, from.String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "slipway")
	// Some servers declare archives as compressed transfers, which Go would otherwise decompress.
	request.Header.Set("Accept-Encoding", "identity")
	if offset > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	client := http.Client{Transport: c.transport(), CheckRedirect: checkRedirect}
	return client.Do(request)
}

// checkRedirect keeps encrypted requests encrypted, and prevents servers from naming local files.
func checkRedirect(request *http.Request, before []*http.Request) error {
	if len(before) >= 10 {
		return errors.New("stopped after 10 redirects")
	}
	if to := request.URL.Scheme; to != "https" && (to != "http" || before[0].URL.Scheme == "https") {
		return final(fmt.Errorf("it redirects to %s, which is not encrypted", request.URL.Redacted()))
	}
	return nil
}

// finalError is an error that another attempt cannot avoid.
type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

func final(err error) error { return finalError{err} }

func isFinal(err error) bool {
	var marked finalError
	var name *net.DNSError
	var certificate *tls.CertificateVerificationError
	return errors.As(err, &marked) || errors.As(err, &certificate) || (errors.As(err, &name) && name.IsNotFound)
}

type notFoundError struct{ error }

// IsNotFound reports whether a server has answered that it does not have a file.
func IsNotFound(err error) bool { return errors.As(err, &notFoundError{}) }

// reason returns why a request failed, without the URL, which callers name.
func reason(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	var request *url.Error
	if errors.As(err, &request) {
		return request.Err
	}
	return err
}

// statusError returns the error for a response without the file. It does not contain the body, which is
// often a long page.
func statusError(response *http.Response) error {
	_, _ = io.CopyN(io.Discard, response.Body, 4<<10) // so that the connection can be used again
	err := fmt.Errorf("the server answered %d %s", response.StatusCode, http.StatusText(response.StatusCode))
	if response.Request != nil && response.Request.URL.Scheme == "file" {
		return final(notFoundError{errors.New("the file does not exist or cannot be read")})
	}
	switch response.StatusCode {
	case http.StatusNotFound, http.StatusGone:
		return final(notFoundError{err})
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return err
	}
	return final(err)
}
