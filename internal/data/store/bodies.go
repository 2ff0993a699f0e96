// SPDX-License-Identifier: Apache-2.0

package store

import (
	"io"
	"net/http"
	"sync"
)

// returnedBodies stops the reads of a request's body when its answer has come. net/http may still read after an early answer, while
// the S3 library rewinds the same body for its next attempt, which would then lack bytes.
type returnedBodies struct{ http.RoundTripper }

func (r returnedBodies) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body == nil || request.Body == http.NoBody {
		return r.RoundTripper.RoundTrip(request)
	}
	body, copied := &lentBody{ReadCloser: request.Body}, *request
	copied.Body = body
	defer body.takeBack()
	return r.RoundTripper.RoundTrip(&copied)
}

type lentBody struct {
	io.ReadCloser
	mu       sync.Mutex
	returned bool
}

func (b *lentBody) Read(into []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.returned {
		return 0, io.EOF
	}
	return b.ReadCloser.Read(into)
}

func (b *lentBody) takeBack() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.returned = true
}
