// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAPIServers(t *testing.T) {
	dir := t.TempDir()
	file := func(content string) string {
		path := filepath.Join(dir, "kubelet.conf")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	good := "apiVersion: v1\nkind: Config\ncurrent-context: b\ncontexts:\n- {name: a, context: {cluster: x, user: u}}\n- {name: b, context: {cluster: y, user: u}}\n" +
		"clusters:\n- {name: x, cluster: {server: 'https://wrong:6443'}}\n- {name: y, cluster: {server: 'https://172.18.0.2:6443'}}\n"
	service := map[string]string{"KUBERNETES_SERVICE_HOST": "fd20::1", "KUBERNETES_SERVICE_PORT": "443"}
	for _, tt := range []struct {
		name, config string
		env          map[string]string
		want         []string
		wrong        string
	}{
		{name: "both", config: file(good), env: service, want: []string{"https://172.18.0.2:6443", "https://[fd20::1]:443"}},
		{name: "no service", config: file(good), want: []string{"https://172.18.0.2:6443"}},
		{name: "no file", config: filepath.Join(dir, "absent"), env: service, want: []string{"https://[fd20::1]:443"}},
		{name: "neither", config: filepath.Join(dir, "absent"), wrong: "--kubelet-kubeconfig"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			servers, err := apiServers(tt.config, func(k string) string { return tt.env[k] })
			if (err != nil) != (tt.wrong != "") || err != nil && !strings.Contains(err.Error(), tt.wrong) {
				t.Fatalf("got error %v; want one with %q", err, tt.wrong)
			}
			var got []string
			for _, u := range servers {
				got = append(got, u.String())
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
	for content, want := range map[string]string{
		"}":                    "parse",
		"current-context: b\n": `context "b" has no cluster`,
		strings.Replace(good, "https://172.18.0.2:6443", "http://172.18.0.2", 1): "not an https address",
	} {
		if _, err := kubeconfigServer(file(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("config %q: got %v; want %q", content, err, want)
		}
	}
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestFailover(t *testing.T) {
	var asked []string
	down := map[string]bool{"a": true}
	f := &failover{
		log:     slog.New(slog.NewTextHandler(io.Discard, nil)),
		servers: []*url.URL{{Scheme: "https", Host: "a"}, {Scheme: "https", Host: "b"}},
		next: roundTrip(func(r *http.Request) (*http.Response, error) {
			asked = append(asked, r.URL.Host)
			if down[r.URL.Host] {
				return nil, errors.New("connection refused")
			}
			return &http.Response{StatusCode: http.StatusInternalServerError, Body: http.NoBody}, nil
		}),
	}
	for range 3 {
		response, err := f.RoundTrip(httptest.NewRequest(http.MethodGet, "https://a/api/v1/nodes", nil))
		if err == nil {
			response.Body.Close()
		}
	}
	down = map[string]bool{"b": true}
	for range 2 {
		response, err := f.RoundTrip(httptest.NewRequest(http.MethodGet, "https://a/api/v1/nodes", nil))
		if err == nil {
			response.Body.Close()
		}
	}
	// An HTTP error does not cause a failover.
	if diff := cmp.Diff([]string{"a", "b", "b", "b", "a"}, asked); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
