// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

func TestGuard(t *testing.T) {
	const own = "http://127.0.0.1:8800"
	var links []string
	handler := (&Server{ShowLink: func(link string) { links = append(links, link) }}).handler("127.0.0.1:8800")
	send := func(method, address string, headers ...string) *httptest.ResponseRecorder {
		request, response := httptest.NewRequest(method, address, strings.NewReader(`"id"`)), httptest.NewRecorder()
		for pair := range slices.Chunk(headers, 2) {
			request.Header.Set(pair[0], pair[1])
		}
		handler.ServeHTTP(response, request)
		return response
	}
	login := func(link string) string {
		cookie, _, _ := strings.Cut(send(http.MethodGet, link).Header().Get("Set-Cookie"), ";")
		return cookie
	}
	cookie := login(links[0])
	if cookie == "" || login(links[0]) != "" || login(own+"/login") != "" || login(links[1]) != cookie {
		t.Fatal("each link must work exactly once")
	}
	for name, test := range map[string]struct {
		response *httptest.ResponseRecorder
		code     int
		text     string
	}{
		"tunnel":        {send(http.MethodGet, "http://localhost:9/"), 200, "page.js"},
		"other name":    {send(http.MethodGet, "http://127.0.0.1.example.com:8800/"), 403, "open this page at"},
		"no cookie":     {send(http.MethodGet, own+"/api/watch/clusters"), 401, "last link"},
		"wrong cookie":  {send(http.MethodGet, own+"/api/watch/clusters", "Cookie", cookie+"A"), 401, "last link"},
		"embedded":      {send(http.MethodGet, own+"/api/watch/clusters", "Cookie", cookie, "Sec-Fetch-Site", "same-site"), 403, "only the page"},
		"other port":    {send(http.MethodPost, own+"/api/apply", "Cookie", cookie, "Origin", "http://127.0.0.1:9"), 403, "not come from"},
		"no origin":     {send(http.MethodPost, own+"/api/apply", "Cookie", cookie), 403, "not come from"},
		"read-only":     {send(http.MethodPost, own+"/api/apply", "Cookie", cookie, "Origin", own), 403, "--allow-writes"},
		"wrong request": {send(http.MethodPost, own+"/api/plan", "Cookie", cookie, "Origin", own), 400, "invalid"},
	} {
		got := test.response
		if got.Code != test.code || !strings.Contains(got.Body.String(), test.text) || got.Header().Get("Content-Security-Policy") != contentPolicy {
			t.Errorf("%s: %d %q, want %d %q; headers: %v", name, got.Code, got.Body, test.code, test.text, got.Header())
		}
	}
}
