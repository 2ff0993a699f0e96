// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// login is an entry of apt_auth.conf(5).
type login struct {
	server         *url.URL
	user, password string
}

// readLogins returns the logins in the files of an apt configuration that this user can read.
func readLogins(aptDir string) []login {
	files, _ := filepath.Glob(filepath.Join(aptDir, "auth.conf.d", "*.conf")) // the pattern is valid
	var logins []login
	for _, file := range append([]string{filepath.Join(aptDir, "auth.conf")}, files...) {
		text, _ := os.ReadFile(file)
		logins = append(logins, parseLogins(string(text))...)
	}
	return logins
}

// parseLogins reads "machine [SCHEME://]HOST[:PORT][/PATH] login USER password PASSWORD".
func parseLogins(text string) []login {
	var logins []login
	for words := strings.Fields(text); len(words) >= 2; words = words[1:] {
		switch last := len(logins) - 1; {
		case words[0] == "machine":
			address := words[1]
			if !strings.Contains(address, "://") {
				address = "https://" + address // a password travels unencrypted only if the entry asks for it
			}
			server, _ := url.Parse(address) // nil matches no request
			logins = append(logins, login{server: server})
		case words[0] == "login" && last >= 0:
			logins[last].user = words[1]
		case words[0] == "password" && last >= 0:
			logins[last].password = words[1]
		default:
			continue
		}
		words = words[1:]
	}
	return logins
}

func (l login) matches(address *url.URL) bool {
	return l.server != nil && l.server.Scheme == address.Scheme && strings.EqualFold(l.server.Hostname(), address.Hostname()) &&
		(l.server.Port() == "" || l.server.Port() == address.Port()) && strings.HasPrefix(address.Path, l.server.Path)
}

// withLogins selects the login for each request, so that a redirect takes no password to another server.
type withLogins struct {
	next   http.RoundTripper
	logins []login
}

func (w withLogins) RoundTrip(request *http.Request) (*http.Response, error) {
	for _, l := range w.logins {
		if l.matches(request.URL) {
			request = request.Clone(request.Context())
			request.SetBasicAuth(l.user, l.password)
			break
		}
	}
	return w.next.RoundTrip(request)
}
