// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestLongWatches(t *testing.T) {
	queries := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { queries <- r.URL.RawQuery }))
	defer server.Close()
	client := &http.Client{Transport: longWatches{server.Client().Transport}}
	for sent, want := range map[string]string{
		"resourceVersion=7&timeoutSeconds=300&watch=true": "resourceVersion=7&timeoutSeconds=86400&watch=true",
		"timeoutSeconds=300":                              "timeoutSeconds=300",
		"watch=true":                                      "watch=true",
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"?"+sent, nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if got := <-queries; got != want || request.URL.RawQuery != sent {
			t.Errorf("%s arrived as %s, want %s; the caller's request has %s", sent, got, want, request.URL.RawQuery)
		}
	}
}
