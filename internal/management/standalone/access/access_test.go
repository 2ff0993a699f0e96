// SPDX-License-Identifier: Apache-2.0

package access

import (
	"fmt"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

func TestRequestCheck(t *testing.T) {
	team := []string{"team"}
	for want, request := range map[string]Request{
		"":                              {Name: "alice.smith", Edit: team, View: []string{"classes"}, Lifetime: time.Hour},
		"is not a name for a user":      {Name: "system:admin", Edit: team, Lifetime: time.Hour},
		"up to 63":                      {Name: strings.Repeat("a", 64), Edit: team, Lifetime: time.Hour},
		"--expires must be between":     {Name: "a", Edit: team, Lifetime: time.Minute},
		"and 8784h":                     {Name: "a", Edit: team, Lifetime: 720_000 * time.Hour},
		"at least one namespace":        {Name: "a", Lifetime: time.Hour},
		"not the name of a namespace":   {Name: "a", View: []string{"*"}, Lifetime: time.Hour},
		"kube-system belongs to":        {Name: "a", Edit: []string{"kube-system"}, Lifetime: time.Hour},
		"slipway-users belongs to":      {Name: "a", View: []string{Namespace}, Lifetime: time.Hour},
		"namespace team is named twice": {Name: "a", Edit: team, View: team, Lifetime: time.Hour},
	} {
		if err := request.Check(); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%+v: got %v, want %q", request, err, want)
		}
	}
}

var servers = map[string]string{
	"":                         "https://192.0.2.1:6443",
	"Build.example.com":        "https://Build.example.com:6443",
	"https://example.com:443/": "https://example.com:443",
	"2001:db8::1":              "https://[2001:db8::1]:6443",
	"[2001:db8::1]":            "https://[2001:db8::1]:6443",
	"[2001:db8::1]:1":          "https://[2001:db8::1]:1",
	"http://example.com":       "",
	"example.com/path":         "",
	"example.com:70000":        "",
	"alice@example.com":        "",
	"0.0.0.0":                  "",
	":6443":                    "",
}

func TestServerURL(t *testing.T) {
	for given, want := range servers {
		if got, err := ServerURL(given, net.IPv4(192, 0, 2, 1), 6443); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v; want %q", given, got, err, want)
		}
	}
	if _, err := ServerURL("", net.IPv4zero, 6443); err == nil || !strings.Contains(err.Error(), "--server") {
		t.Errorf("all addresses: %v", err)
	}
}

func FuzzServerURL(f *testing.F) {
	for given := range servers {
		f.Add(given)
	}
	f.Fuzz(func(t *testing.T, given string) {
		text, err := ServerURL(given, net.IPv4(192, 0, 2, 1), 6443)
		if err != nil {
			return
		}
		if parsed, err := url.Parse(text); err != nil || parsed.Hostname() == "" || parsed.Port() == "" || text != "https://"+parsed.Host {
			t.Errorf("%q became %q: %v", given, text, err)
		}
	})
}

func TestUpdateNeitherGrantsNorRevokesWorkloadAccess(t *testing.T) {
	for had, earlier := range map[bool][]rbacv1.PolicyRule{false: {{Verbs: []string{"get"}}}, true: {personal.Viewer.Rule()}} {
		has := map[string]bool{}
		for _, object := range sharedObjects(earlier) {
			has[object.GetName()] = strings.Contains(fmt.Sprint(object), personal.Viewer.Verb())
		}
		if has[earlierViewRole] != had || !has[viewRole] {
			t.Errorf("access before: %t; after: %v", had, has)
		}
	}
}

func TestUpdateAddsNoGroupToBoundRoles(t *testing.T) {
	for _, object := range sharedObjects(nil) {
		added := object.GetName() == addedEditRole || object.GetName() == addedViewRole
		if strings.Contains(fmt.Sprint(object), "storage.slipway.dev") != added {
			t.Errorf("got %v", object)
		}
	}
}

func TestAutoscalerServer(t *testing.T) {
	for _, test := range []struct{ host, listen, given, want string }{
		{"https://192.0.2.1:6443", "192.0.2.1", "", "https://192.0.2.1:6443 kubernetes"},
		{"https://127.0.0.1:6443", "127.0.0.1", "", "loopback"},
		{"https://127.0.0.1:6443", "127.0.0.1", "tunnel.example.com", "https://tunnel.example.com:6443 kubernetes"},
		{"https://127.0.0.1:6443", "0.0.0.0", "", "--server"},
		{"https://api.example.com", "", "", "https://api.example.com api.example.com"},
		{"https://localhost:6443", "", "", "loopback"},
		{"https://192.0.2.1:6443", "", "kubernetes.default.svc:443", "https://kubernetes.default.svc:443 192.0.2.1"},
		{"http://api.example.com", "", "", "does not verify"},
	} {
		server, err := AutoscalerServer(&rest.Config{Host: test.host}, test.given, net.ParseIP(test.listen))
		got := fmt.Sprint(err)
		if err == nil {
			got = server.Server + " " + server.TLSServerName
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}
