// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"crypto/rand"
	"crypto/subtle"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
)

// contentPolicy allows only the page's own files, and no way to turn text into markup.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// guard keeps out the other users of this machine.
type guard struct {
	address string
	show    func(link string)
	cookie  *http.Cookie

	mutex sync.Mutex
	// code is in the one link that is valid.
	code string
}

func newGuard(address string, show func(string)) *guard {
	// Browsers share cookies among the ports of a host. The name keeps two pages apart, and the path spares most other servers.
	_, port, _ := net.SplitHostPort(address)
	g := &guard{address: address, show: show, cookie: &http.Cookie{
		Name: "slipway-" + port, Value: rand.Text(), Path: "/api/", HttpOnly: true, SameSite: http.SameSiteStrictMode,
	}}
	g.renewLink()
	return g
}

func (g *guard) renewLink() {
	g.code = rand.Text()
	g.show("http://" + g.address + "/login?code=" + g.code)
}

// login exchanges the link for the cookie. Without the cookie, the page explains how to get in.
func (g *guard) login(w http.ResponseWriter, r *http.Request) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if r.Method == http.MethodGet && sameSecret(r.URL.Query().Get("code"), g.code) {
		http.SetCookie(w, g.cookie)
		g.renewLink()
	}
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

func sameSecret(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func (g *guard) requireCookie(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch site := r.Header.Get("Sec-Fetch-Site"); {
		case site == "same-site" || site == "cross-site":
			http.Error(w, "only the page itself may use this address", http.StatusForbidden)
		case !slices.ContainsFunc(r.CookiesNamed(g.cookie.Name), func(c *http.Cookie) bool { return sameSecret(c.Value, g.cookie.Value) }):
			http.Error(w, "open the last link that slipway ui has printed", http.StatusUnauthorized)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// requireOwnOrigin keeps out other sites, also if their name resolves to this machine. Any port is valid, because a tunnel may change it.
func requireOwnOrigin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range map[string]string{
			"Content-Security-Policy": contentPolicy, "X-Content-Type-Options": "nosniff", "Cache-Control": "no-store", "Referrer-Policy": "same-origin",
			"Cross-Origin-Opener-Policy": "same-origin", "Cross-Origin-Resource-Policy": "same-origin",
		} {
			w.Header().Set(name, value)
		}
		switch host, origin := (&url.URL{Host: r.Host}).Hostname(), r.Header.Get("Origin"); {
		case host != "localhost" && !net.ParseIP(host).IsLoopback():
			http.Error(w, "open this page at 127.0.0.1 or localhost", http.StatusForbidden)
		case origin != "http://"+r.Host && (origin != "" || r.Method != http.MethodGet && r.Method != http.MethodHead):
			http.Error(w, "the request does not come from this page", http.StatusForbidden)
		default:
			next.ServeHTTP(w, r)
		}
	})
}
