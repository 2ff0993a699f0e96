// SPDX-License-Identifier: Apache-2.0

package releases_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
)

// officialHosts answers requests for official hosts on loopback, and remembers them.
type officialHosts struct {
	loopback string
	requests []string
}

func (o *officialHosts) RoundTrip(request *http.Request) (*http.Response, error) {
	o.requests = append(o.requests, request.URL.String())
	to := request.Clone(request.Context())
	if to.URL.Scheme == "https" {
		to.URL = &url.URL{Scheme: "http", Host: strings.TrimPrefix(o.loopback, "http://"), Path: "/" + request.URL.Host + request.URL.Path}
		to.Host = ""
	}
	if to.URL.Hostname() != "127.0.0.1" {
		return nil, fmt.Errorf("tests must not connect to %s", to.URL.Host)
	}
	return http.DefaultTransport.RoundTrip(to)
}

// unpinned returns a file without a pin, and writes its official checksum file.
func unpinned(t *testing.T, s served) releases.File {
	t.Helper()
	f := releases.Release(releases.KubernetesServer, "v1.37.99", runtime.GOARCH)
	if f.Checksum != "" {
		t.Fatal("v1.37.99 has a pin")
	}
	path := s.mirror.Path(f)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(s.mirror.Path(s.file), path); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path+".sha512", []byte(sha512Of(t, path)+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestOfficialChecksumNeverComesFromTheMirror(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	f := unpinned(t, s)
	official := &officialHosts{loopback: s.url}
	client := s.client(t)
	client.Transport = official
	if err := client.Probe(t.Context(), f); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Fetch(t.Context(), f); err != nil {
		t.Fatal(err)
	}
	atMirror := s.url + "/" + strings.TrimPrefix(f.URL, "https://")
	want := []string{atMirror, f.URL + ".sha512", atMirror}
	if strings.Join(official.requests, " ") != strings.Join(want, " ") {
		t.Errorf("got requests %q, want %q", official.requests, want)
	}

	// Without the official host, the checksum that was read before is still known, but another is not.
	s.handler.SetFaults(mirrortest.Faults{Only: ".sha512", Status: 403})
	if _, err := client.Fetch(t.Context(), f); err != nil {
		t.Error(err)
	}
	client.Dir = t.TempDir()
	_, err := client.Fetch(t.Context(), f)
	if err == nil || !strings.Contains(err.Error(), "--checksum sha512:HEX") || !strings.Contains(err.Error(), "403 Forbidden") {
		t.Errorf("got %v", err)
	}
	if again := client.Probe(t.Context(), f); again == nil || !strings.Contains(err.Error(), again.Error()) {
		t.Errorf("the probe reports %v, but the download %v", again, err)
	}
	f.Checksum = "sha512:" + sha512Of(t, s.mirror.Path(f))
	if _, err := client.Fetch(t.Context(), f); err != nil {
		t.Error("with the caller's checksum:", err)
	}
}

func TestOfficialHostsWithoutMirror(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	client := s.client(t)
	client.Mirror, client.Transport = "", &officialHosts{loopback: s.url}
	if err := client.Probe(t.Context(), s.file); err != nil {
		t.Error(err)
	}
	if _, err := client.Fetch(t.Context(), s.file); err != nil {
		t.Error(err)
	}
}

func TestUnpinnedProgramsNeedAChecksum(t *testing.T) {
	client := releases.Client{Dir: t.TempDir(), Transport: &officialHosts{}}
	_, err := client.Fetch(t.Context(), releases.Release(releases.EtcdServer, "v3.7.99", "amd64"))
	if err == nil || !strings.Contains(err.Error(), "no checksum is pinned") || !strings.Contains(err.Error(), "SLIPWAY_CHECKSUMS") {
		t.Errorf("got %v", err)
	}
}

func TestPublishedChecksums(t *testing.T) {
	right, wrong := fmt.Sprintf("%x", sha256.Sum256([]byte("release"))), strings.Repeat("0", 64)
	etcd, dns := releases.Release(releases.EtcdServer, "v3.9.0", "amd64"), releases.Release(releases.CoreDNSServer, "v1.20.0", "amd64")
	const list, single = "/etcd/releases/download/v3.9.0/SHA256SUMS", "/v1.20.0/coredns_1.20.0_linux_amd64.tgz.sha256"
	others := wrong + "  etcd-v3.9.0-darwin-amd64.zip\n" + wrong + "  etcd-v3.9.0-linux-arm64.tar.gz\n"
	for _, test := range []struct {
		file          releases.File
		path, content string
		trusted       bool
	}{
		{etcd, list, others + right + "  etcd-v3.9.0-linux-amd64.tar.gz\n", true},
		{etcd, list, others + right + " *./etcd-v3.9.0-linux-amd64.tar.gz\r\n", true},
		{etcd, list, others, false},
		{releases.Release(releases.ContainerdRuntime, "v2.9.0", "amd64"), "/v2.9.0/containerd-static-2.9.0-linux-amd64.tar.gz.sha256sum",
			right + "  containerd-static-2.9.0-linux-amd64.tar.gz\n", true},
		{dns, single, right + "  coredns_1.20.0_linux_amd64.tgz\n", true},
		{dns, single, wrong, false},
		{dns, single, "", false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, test.path) {
				fmt.Fprint(w, test.content)
			} else {
				fmt.Fprint(w, "release")
			}
		}))
		client := releases.Client{Dir: t.TempDir(), Transport: &officialHosts{loopback: server.URL}, RetryDelay: 1}
		if _, err := client.Fetch(t.Context(), test.file); (err == nil) != test.trusted {
			t.Errorf("with %q: %v", test.content, err)
		}
		server.Close()
	}
}

func TestChecksumPrecedence(t *testing.T) {
	pinned := releases.Release(releases.KubernetesServer, "v1.37.3", "amd64")
	own, callers := "sha256:"+strings.Repeat("1", 64), "sha256:"+strings.Repeat("2", 64)
	client := releases.Client{}
	if got := client.Checksum(pinned); got != pinned.Checksum || got == "" {
		t.Errorf("got %q, want the pin", got)
	}
	client.Checksums = map[string]string{pinned.URL: own}
	if got := client.Checksum(pinned); got != own {
		t.Errorf("got %q, want the one of the client", got)
	}
	pinned.Checksum = callers
	if got := client.Checksum(pinned); got != callers {
		t.Errorf("got %q, want the caller's", got)
	}
}

func TestFromEnvironment(t *testing.T) {
	dir := t.TempDir()
	write := func(text string) string {
		path := filepath.Join(dir, "checksums")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	line := "SHA256:" + strings.Repeat("A", 64) + " https://dl.k8s.io/v1.37.3/file"
	for _, test := range []struct{ mirror, checksums, wrong string }{
		{"", "", ""},
		{"https://user:secret@mirror.example.com/files/", "# own builds\n\n" + line + "\n" + line, ""},
		{"file:///srv/mirror", "", ""},
		{"mirror.example.com/files", "", "it must start with https://"},
		{"/srv/mirror", "", "use file:///srv/mirror"},
		{"ftp://mirror.example.com", "", "it must start with https://"},
		{"https:///files", "", "it has no host"},
		{"file://srv/mirror", "", "absolute path"},
		{"https://mirror.example.com/?a=b", "", "must not contain ?"},
		{"https://user:secret@mirror.example.com:port/", "", "invalid port"},
		{"ftp://user:secret@mirror.example.com/", "", "https://"},
		{"", "sha256:1234 https://dl.k8s.io/v1.37.3/file", "line 1: \"sha256:1234\" is not a checksum"},
		{"", "\nsha256:" + strings.Repeat("a", 64), "line 2 has 1 words"},
		{"", line + "\nsha256:" + strings.Repeat("b", 64) + " https://dl.k8s.io/v1.37.3/file", "line 2: https://dl.k8s.io/v1.37.3/file has another checksum"},
		{"", "sha256:" + strings.Repeat("a", 64) + " https://dl.k8s.io/../../etc", "is not the URL of a release file"},
	} {
		t.Setenv(releases.MirrorEnvironment, test.mirror)
		t.Setenv(releases.ChecksumsEnvironment, "")
		if test.checksums != "" {
			t.Setenv(releases.ChecksumsEnvironment, write(test.checksums))
		}
		_, err := releases.FromEnvironment(dir)
		if (err == nil) != (test.wrong == "") || (err != nil && !strings.Contains(err.Error(), test.wrong)) {
			t.Errorf("%q, %q: got %v, want %q", test.mirror, test.checksums, err, test.wrong)
		}
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("the error contains the password: %v", err)
		}
	}
	t.Setenv(releases.ChecksumsEnvironment, filepath.Join(dir, "missing"))
	if _, err := releases.FromEnvironment(dir); err == nil || !strings.Contains(err.Error(), releases.ChecksumsEnvironment) {
		t.Errorf("got %v", err)
	}
}

func TestMirrorAddresses(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	prefixed := http.NewServeMux()
	prefixed.Handle("/a/b/", http.StripPrefix("/a/b", s.handler))
	server := newServer(t, prefixed)
	for _, mirror := range []string{server + "/a/b", server + "/a/b//", "file://" + s.mirror.Dir(), "file://" + s.mirror.Dir() + "/"} {
		client := s.client(t)
		client.Mirror = mirror
		if err := client.Probe(t.Context(), s.file); err != nil {
			t.Errorf("%s: %v", mirror, err)
		}
		path, err := client.Fetch(t.Context(), s.file)
		if err != nil {
			t.Errorf("%s: %v", mirror, err)
			continue
		}
		// The downloads of one machine are a mirror for others.
		again := s.client(t)
		again.Mirror = "file://" + client.Dir
		if _, err := again.Fetch(t.Context(), s.file); err != nil {
			t.Errorf("from %s: %v", path, err)
		}
	}
}

func TestProbe(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	unused := newServer(t, http.NotFoundHandler())
	for _, test := range []struct {
		name, mirror string
		faults       mirrortest.Faults
		wrong        string
	}{
		{"good mirror", s.url, mirrortest.Faults{}, ""},
		{"missing file", s.url, mirrortest.Faults{Status: 404}, "answered 404 Not Found"},
		{"other server", unused, mirrortest.Faults{}, "answered 404 Not Found"},
		{"closed port", "http://127.0.0.1:1", mirrortest.Faults{}, "connection refused"},
		{"missing folder", "file:///missing", mirrortest.Faults{}, "the file does not exist"},
		{"malformed mirror", "mirror", mirrortest.Faults{}, "it must start with https://"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s.handler.SetFaults(test.faults)
			client := s.client(t)
			client.Mirror = test.mirror
			err := client.Probe(t.Context(), s.file)
			if (err == nil) != (test.wrong == "") || (err != nil && !strings.Contains(err.Error(), test.wrong)) {
				t.Errorf("got %v, want %q", err, test.wrong)
			}
			if err != nil && strings.Contains(err.Error(), "\n") {
				t.Errorf("%q has several lines", err)
			}
			if found := files(t, client.Dir); len(found) != 0 {
				t.Errorf("the probe wrote %q", found)
			}
		})
	}
}
