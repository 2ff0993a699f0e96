// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestProxy(t *testing.T) {
	dir := writeFiles(t, t.TempDir(), map[string]string{"detect": "#!/bin/sh\ncase $1 in *found*) echo http://detected:1;; esac\n"})
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "https_proxy", "NO_PROXY"} {
		t.Setenv(name, "")
	}
	t.Setenv("http_proxy", "http://environment:1")
	t.Setenv("no_proxy", "near.example")
	const general = "Acquire \"\";\nAcquire::http::Proxy \"http://me:pass@general:1\";\n"
	detect := general + `Acquire::http::Proxy-Auto-Detect "` + dir + `/detect";`
	for _, test := range []struct{ dump, address, want string }{
		{"", "http://m.example", "http://environment:1"},
		{"", "https://m.example", "http://environment:1"},
		{general, "https://m.example", "http://me:pass@general:1"},
		{general, "http://near.example", "<nil>"},
		{general + `Acquire::https::proxy "socks5h://secure:1";`, "https://m.example", "socks5h://secure:1"},
		{general + `Acquire::http::Proxy::m.example "DIRECT";`, "http://m.example:81", "<nil>"},
		{detect, "http://found.example", "http://detected:1"},
		{detect, "http://m.example", "http://me:pass@general:1"},
	} {
		if got, err := parseSettings(test.dump).proxy(t.Context(), must(url.Parse(test.address))); err != nil || fmt.Sprint(got) != test.want {
			t.Errorf("%s with %q: %v, %v; want %s", test.address, test.dump, got, err, test.want)
		}
	}
}

// TestPrivateMirror uses the authority and the login that the host's apt has for a mirror.
func TestPrivateMirror(t *testing.T) {
	m := newTestMirror()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "me" || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		m.ServeHTTP(w, r)
	}))
	defer server.Close()
	dir := writeFiles(t, t.TempDir(), map[string]string{
		"ca.pem":             string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
		"auth.conf.d/a.conf": "machine other.example login you password login\nmachine " + server.Listener.Addr().String() + "\n login me\n password secret\n",
	})
	h := m.serve(t)
	h.mirrors = Mirrors{Release: server.URL, Updates: server.URL, Security: server.URL}
	transport := parseSettings(`Acquire::https::CAInfo "` + dir + `/ca.pem";`).transport()
	h.client.Transport = transport
	if _, said := openTest(t, h); !strings.Contains(said, "401") {
		t.Errorf("without the login: %s", said)
	}
	h.client.Transport = withLogins{transport, readLogins(dir)}
	if _, said := openTest(t, h); said != "" {
		t.Error(said)
	}
}

func TestLoginsStayWithTheirServer(t *testing.T) {
	logins := parseLogins("machine m.example/private login a password b machine http://plain.example:81 login c password d")
	for address, want := range map[string]string{
		"https://m.example:8443/private/x": "a", "http://plain.example:81/x": "c",
		"http://m.example/private/x": "", "https://m.example/x": "", "https://m.example.org/private": "", "http://plain.example/x": "",
	} {
		got := ""
		for _, l := range logins {
			if l.matches(must(url.Parse(address))) {
				got += l.user
			}
		}
		if got != want {
			t.Errorf("%s gets the login of %q, want %q", address, got, want)
		}
	}
}
