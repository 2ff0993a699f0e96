// SPDX-License-Identifier: Apache-2.0

package proxies

import (
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const proxy = "http://proxy.example.com:3128"

// useNetworks replaces the container networks of this machine.
func useNetworks(t *testing.T, prefixes ...string) {
	t.Helper()
	before := ownNetworks
	t.Cleanup(func() { ownNetworks = before })
	ownNetworks = &networks{read: func() (found []netip.Prefix) {
		for _, prefix := range prefixes {
			found = append(found, netip.MustParsePrefix(prefix))
		}
		return found
	}}
}

// proxyFor returns the proxy for the API server at an address, or "" for a direct connection.
func proxyFor(t *testing.T, server string) string {
	t.Helper()
	selected := ForServer(server)
	if selected == nil {
		return ""
	}
	request, err := http.NewRequest(http.MethodGet, server+"/readyz", nil)
	if err != nil {
		t.Fatal(err)
	}
	address, err := selected(request)
	if err != nil {
		t.Fatal(err)
	}
	if address == nil {
		return ""
	}
	return address.String()
}

func TestForServer(t *testing.T) {
	useNetworks(t, "172.18.0.0/16", "fd00:18::/64")
	AddNetwork(netip.MustParsePrefix("172.20.0.0/16"))
	AddNetwork(netip.Prefix{})
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"} {
		t.Setenv(name, "")
	}
	if ForServer("https://203.0.113.1:6443") != nil {
		t.Error("without variables clients do not share connections")
	}
	for _, name := range []string{"HTTPS_PROXY", "https_proxy"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, proxy)
			t.Setenv("NO_PROXY", "10.0.0.0/8,.internal")
			for server, want := range map[string]string{
				"https://172.18.128.2:6443":    "", // a container
				"https://[fd00:18::2]:6443":    "",
				"https://172.20.128.2:6443":    "",
				"https://127.0.0.1:6443":       "",
				"https://localhost:6443":       "",
				"https://10.1.2.3:6443":        "", // by NO_PROXY
				"https://api.internal:6443":    "",
				"https://172.19.0.2:6443":      proxy,
				"https://203.0.113.1:6443":     proxy,
				"https://api.example.com:6443": proxy,
			} {
				if got := proxyFor(t, server); got != want {
					t.Errorf("%s: the proxy is %q, want %q", server, got, want)
				}
			}
		})
	}
}

// A network that appears later is found within the interval, and known networks are not read again.
func TestNewNetwork(t *testing.T) {
	var present []netip.Prefix
	reads := 0
	changing := &networks{read: func() []netip.Prefix { reads++; return present }}
	address := netip.MustParseAddr("::ffff:172.18.0.2")
	if changing.contain(address) {
		t.Error("contains an address without networks")
	}
	present = append(present, netip.MustParsePrefix("172.18.0.0/16"))
	if changing.contain(address); reads != 1 {
		t.Errorf("%d reads within the interval", reads)
	}
	changing.readAt = time.Now().Add(-networkReadInterval)
	for range 3 {
		if !changing.contain(address) || reads != 2 {
			t.Errorf("the new network is unknown after %d reads", reads)
		}
	}
}

func TestConnectsContainers(t *testing.T) {
	for name, test := range map[string]struct {
		files []string
		want  bool
	}{
		"bridge of an engine":         {[]string{"bridge/", "ifindex=5", "iflink=5", "lower_veth1/"}, true},
		"bridge without ports":        {[]string{"bridge/", "ifindex=5", "iflink=5"}, false},
		"bridge of the host":          {[]string{"bridge/", "ifindex=5", "iflink=5", "lower_eth0/device/"}, false},
		"interface inside containers": {[]string{"ifindex=12", "iflink=13"}, true},
		"network card":                {[]string{"ifindex=2", "iflink=2", "device/"}, false},
		"VLAN":                        {[]string{"ifindex=7", "iflink=2", "lower_eth0/device/"}, false},
		"VLAN of a bond":              {[]string{"ifindex=7", "iflink=2", "lower_bond0/"}, false},
		"tunnel":                      {[]string{"ifindex=9", "iflink=0"}, false},
		"deleted interface":           {nil, false},
	} {
		directory := t.TempDir()
		for _, file := range test.files {
			path, content, isFile := strings.Cut(file, "=")
			if err := os.MkdirAll(filepath.Join(directory, filepath.Dir(path)), 0o755); err != nil {
				t.Fatal(err)
			}
			if isFile {
				if err := os.WriteFile(filepath.Join(directory, path), []byte(content+"\n"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		}
		if got := connectsContainers(directory); got != test.want {
			t.Errorf("%s: %t, want %t", name, got, test.want)
		}
	}
}

func TestParse(t *testing.T) {
	for _, address := range []string{proxy, "https://user:p%40ss@10.0.0.1", "socks5://[fd00::1]:1080"} {
		if parsed, err := Parse(address); err != nil || parsed.String() != address {
			t.Errorf("%s: %v, %v", address, parsed, err)
		}
	}
	for _, address := range []string{"", "http://user:secret/1@proxy:3128", "user:secret@proxy:3128", "ftp://user:secret@proxy", "http://user:secret%zz@proxy", "http://:3128"} {
		if _, err := Parse(address); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: error is %v", address, err)
		}
	}
}
