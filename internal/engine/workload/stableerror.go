// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// stableError returns err with a text that is the same for each occurrence of the same problem. Errors appear
// in conditions, where a new text causes a write and an event. The text omits local ports, stream IDs, the
// current time and the requested URL. errors.Is and errors.As still work.
func stableError(err error) error {
	if err == nil {
		return nil
	}
	inner := err
	var urlErr *url.Error
	if errors.As(err, &urlErr) {
		inner = urlErr.Err
	}
	text := inner.Error()
	var network *net.OpError
	if !errors.As(inner, &network) && (errors.Is(inner, context.DeadlineExceeded) || foreign.HTTPClientTimedOut(inner)) {
		text = "no answer in time"
	}
	text = foreign.StableNetworkText(text)
	if text == err.Error() {
		return err
	}
	return errorWithText{text, err}
}

// errorWithText is an error with another text.
type errorWithText struct {
	text string
	error
}

func (s errorWithText) Error() string { return s.text }
func (s errorWithText) Unwrap() error { return s.error }

// stableErrorTransport applies stableError to the errors of requests and of reading responses.
type stableErrorTransport struct{ http.RoundTripper }

func (t stableErrorTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(request)
	if err != nil {
		return nil, stableError(err)
	}
	response.Body = stableErrorBody{response.Body}
	return response, nil
}

type stableErrorBody struct{ io.ReadCloser }

func (b stableErrorBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	if err != nil && err != io.EOF { //nolint:errorlint // callers compare the end with io.EOF, so only that itself is left alone
		err = stableError(err)
	}
	return n, err
}
