// SPDX-License-Identifier: Apache-2.0

package store

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// earlyAnswer answers after two bytes, and keeps the body like net/http.
type earlyAnswer struct{ body io.Reader }

func (e *earlyAnswer) RoundTrip(request *http.Request) (*http.Response, error) {
	e.body = request.Body
	_, err := io.ReadFull(e.body, make([]byte, 2))
	return &http.Response{StatusCode: http.StatusServiceUnavailable, Body: http.NoBody}, err
}

func TestAnsweredRequestReadsNoMore(t *testing.T) {
	server, part := &earlyAnswer{}, strings.NewReader("a part")
	response, err := returnedBodies{server}.RoundTrip(httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/object", part))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if late, err := io.ReadAll(server.body); len(late) > 0 || err != nil || part.Len() != 4 {
		t.Errorf("the answered request has read %q with the error %v, and left %d bytes; want nothing, and 4", late, err, part.Len())
	}
}
