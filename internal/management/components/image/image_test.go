// SPDX-License-Identifier: Apache-2.0

package image

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/klauspost/compress/zstd"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/test/provider/registry"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want an error with %q and without a password", err, want)
	}
}

// start returns a registry with the image rack:v1, and hides the user's logins.
func start(t *testing.T) (r *registry.Registry, reference, digest string) {
	for _, variable := range []string{"HOME", "DOCKER_CONFIG", "XDG_CONFIG_HOME", "XDG_RUNTIME_DIR", "REGISTRY_AUTH_FILE"} {
		t.Setenv(variable, t.TempDir())
	}
	r = registry.Start(t)
	digest = r.Push(t, "rack:v1", registry.Image(t, runtime.GOARCH, v1.Config{}, registry.Layer(t, "manager="+strings.Repeat("x", 1<<17))))
	return r, r.Host + "/rack:v1", digest
}

// extract returns all written files as PATH=CONTENT.
func extract(t *testing.T, reference, program string) (string, error) {
	found, err := Resolve(t.Context(), reference)
	if err != nil {
		return "", err
	}
	folder, complete := t.TempDir(), false
	err = found.Extract(t.Context(), program, folder+"/program", folder+"/data", func(done, total int64) { complete = done == total })
	if err != nil {
		return "", err
	}
	if !complete {
		t.Error("the progress does not reach its total")
	}
	var written []string
	must(t, fs.WalkDir(os.DirFS(folder), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(folder, path))
		written = append(written, fmt.Sprintf("%s=%.20s", path, content))
		return err
	}))
	return strings.Join(written, " "), nil
}

func TestLayers(t *testing.T) {
	r, _, _ := start(t)
	outside := filepath.Join(t.TempDir(), "outside")
	must(t, os.WriteFile(outside, []byte("of this machine"), 0o700))
	// Commas separate the layers. An empty result means that there is no program.
	for name, test := range map[string]struct{ program, directory, layers, want string }{
		"upper layer":           {"/manager", "", "manager=old, ./manager=new", "program=new"},
		"links":                 {"/manager", "", "usr/bin/real=1 bin>usr/bin, manager>/bin/../bin/next usr/bin/next>real", "program=1"},
		"write through a link":  {"/usr/bin/manager", "", "usr/bin/ bin>usr/bin, bin/manager=1", "program=1"},
		"hard link":             {"/manager", "", "usr/a=old manager#usr/a, usr/a=new", "program=old"},
		"PATH":                  {"manager", "", "bin/manager=1 opt/rack/manager=2", "program=2"},
		"whiteout":              {"/manager", "", "manager=1, .wh.manager=", ""},
		"whiteout of a folder":  {"/usr/manager", "", "usr/manager=1, .wh.usr=", ""},
		"written again":         {"/manager", "", "manager=1, .wh.manager=, manager=2", "program=2"},
		"opaque folder":         {"/usr/bin/manager", "", "usr/bin/manager=1, usr/bin/other=2 usr/.wh..wh..opq=", ""},
		"opaque keeps its own":  {"/app/manager", "/app", "app/old=1, app/manager=2 app/.wh..wh..opq=", "program=2"},
		"file replaces folder":  {"/usr/manager", "", "usr/manager=1, usr=2", ""},
		"folder":                {"/manager", "", "manager/", ""},
		"loop":                  {"/manager", "", "manager>other other>manager", ""},
		"link to this machine":  {"/manager", "", "manager>../../../../../.." + outside, ""},
		"name above the root":   {"/manager", "", "../../manager=1 ../up=2 out>" + filepath.Dir(outside) + " out/outside=3", "data/up=2 program=1"},
		"data beside a base":    {"/manager", "/", "etc/passwd=1, manager=2 crds/a=3 crds/b=4, crds/.wh.b=", "data/crds/a=3 program=2"},
		"relative to directory": {"./manager", "/app", "app/manager=1 app/etc/a=2 crds/a=3", "data/etc/a=2 program=1"},
	} {
		var layers [][]byte
		for layer := range strings.SplitSeq(test.layers, ",") {
			layers = append(layers, registry.Layer(t, strings.Fields(layer)...))
		}
		r.Push(t, "rack:v1", registry.Image(t, runtime.GOARCH, v1.Config{WorkingDir: test.directory, Env: []string{"PATH=/opt/rack:/bin"}}, layers...))
		if got, err := extract(t, r.Host+"/rack:v1", test.program); test.want == "" {
			expectError(t, err, "it has no program "+test.program)
		} else if got != test.want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, test.want)
		}
	}
	if content, err := os.ReadFile(outside); string(content) != "of this machine" {
		t.Errorf("a file of this machine has %q, %v", content, err)
	}
}

func compress(t *testing.T, content []byte) []byte {
	encoder, err := zstd.NewWriter(nil)
	must(t, err)
	return encoder.EncodeAll(content, nil)
}

func TestPlatforms(t *testing.T) {
	r, reference, _ := start(t)
	foreign := registry.Image(t, "mips", v1.Config{}, registry.Layer(t, "manager=foreign"))
	own := registry.Image(t, "mips", v1.Config{}, registry.Archive(t, "plain=1"), compress(t, registry.Archive(t, "manager=own")))
	digest := r.Push(t, "rack:v1", registry.Index(map[string]v1.Image{"mips": foreign, runtime.GOARCH: own}))
	if got, err := extract(t, reference, "/manager"); got != "data/plain=1 program=own" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if found, err := Resolve(t.Context(), reference); found.Pinned() != reference+"@"+digest || err != nil {
		t.Errorf("got %v, %v; want the digest of the index", found, err)
	}
	r.Push(t, "rack:single", foreign)
	r.Push(t, "rack:index", registry.Index(map[string]v1.Image{"mips": foreign, "wasm": foreign}))
	for tag, want := range map[string]string{"single": "linux/mips,", "index": "linux/mips, linux/wasm,"} {
		_, err := Resolve(t.Context(), r.Host+"/rack:"+tag)
		expectError(t, err, "it is built for "+want+" and this machine is linux/"+runtime.GOARCH)
	}
}

func TestFaults(t *testing.T) {
	r, reference, digest := start(t)
	for fault, want := range map[registry.Fault]string{
		registry.WrongManifest: "wrong digest", registry.Damaged: "wrong digest", registry.Broken: "the download broke off", registry.Closed: "404 Not Found",
	} {
		r.Set(fault)
		_, err := extract(t, reference+"@"+digest, "/manager")
		expectError(t, err, want)
	}
	r.Set(registry.None)
	for wrong, want := range map[string]string{
		reference + "@sha256:" + strings.Repeat("0", 64): "check the name, the tag and the digest", "reader:secret@" + reference: "is invalid",
	} {
		_, err := Resolve(t.Context(), wrong)
		expectError(t, err, want)
	}

	found, err := Resolve(t.Context(), reference)
	must(t, err)
	defer func(before time.Duration) { stallTimeout = before }(stallTimeout)
	stallTimeout = 2 * time.Second
	r.Set(registry.Stalled)
	expectError(t, found.Extract(t.Context(), "/manager", t.TempDir()+"/program", "", func(int64, int64) {}), "has sent nothing for 2s")
}

func TestSize(t *testing.T) {
	r, reference, _ := start(t)
	defer func(before int64) { maxBytes = before }(maxBytes)
	maxBytes = 1 << 16
	_, err := extract(t, reference, "/manager")
	if expectError(t, err, "is larger than"); r.Layers.Load() > 0 {
		t.Error("the layer was downloaded")
	}
	half := strings.Repeat("x", 1<<15)
	for _, entries := range [][]string{{"manager=" + half + half + half}, {"manager=1", "usr/a=" + half, "b#usr/a", "c#usr/a"}} {
		r.Push(t, "rack:v1", registry.Image(t, runtime.GOARCH, v1.Config{}, compress(t, registry.Archive(t, entries...))))
		_, err = extract(t, reference, "/manager")
		expectError(t, err, "is larger than")
	}
}

func TestLogins(t *testing.T) {
	r, reference, _ := start(t)
	folder := os.Getenv("DOCKER_CONFIG")
	helper := fmt.Sprintf("#!/bin/sh\necho '{\"Username\": %q, \"Secret\": %q}'\n", registry.User, registry.Password)
	must(t, os.WriteFile(folder+"/docker-credential-rack", []byte(helper), 0o700))
	must(t, os.WriteFile(folder+"/docker-credential-broken", []byte("#!/bin/sh\necho secret; exit 1\n"), 0o700))
	t.Setenv("PATH", folder)
	login := func(password string) string {
		return fmt.Sprintf(`{"auths": {%q: {"username": %q, "password": %q}}}`, r.Host, registry.User, password)
	}
	for config, want := range map[string]string{
		login(registry.Password):   "",
		`{"credsStore": "rack"}`:   "",
		`{}`:                       "log in with: docker login " + r.Host,
		login("wrong-secret"):      "401 Unauthorized",
		`{"credsStore": "broken"}`: "credential helper does not work",
		`{"auths": "secret`:        "config.json",
	} {
		must(t, os.WriteFile(folder+"/config.json", []byte(config), 0o600))
		r.Private.Store(true)
		if _, err := extract(t, reference, "/manager"); want == "" {
			must(t, err)
		} else {
			expectError(t, err, want)
		}
		r.Private.Store(false)
		_, err := Resolve(t.Context(), reference)
		must(t, err)
	}
}

// serverKeys are created once, because Go reads SSL_CERT_FILE once.
var serverKeys = sync.OnceValues(func() (pem [3][]byte, err error) {
	authority, err := credentials.NewWebhookAuthority("test", time.Hour, time.Now(), rand.Reader)
	if err != nil {
		return pem, err
	}
	serving, err := credentials.NewServingCertificate(authority, []string{"registry.invalid"}, rand.Reader)
	return [3][]byte{authority.Cert, serving.Cert, serving.Key}, err
})

func TestProxyAndAuthority(t *testing.T) {
	r, _, _ := start(t)
	pem, err := serverKeys()
	must(t, err)
	pair, err := tls.X509KeyPair(pem[1], pem[2])
	must(t, err)
	server := httptest.NewUnstartedServer(r)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	defer server.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		to, err := net.Dial("tcp", server.Listener.Addr().String())
		from, _, hijacked := http.NewResponseController(w).Hijack()
		if err := errors.Join(err, hijacked); err != nil {
			t.Error(err)
			return
		}
		_, _ = io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(to, from); _ = to.Close() }()
		_, _ = io.Copy(from, to)
		_ = from.Close()
	}))
	defer proxy.Close()
	authority := filepath.Join(t.TempDir(), "ca.crt")
	must(t, os.WriteFile(authority, pem[0], 0o600))
	for name, value := range map[string]string{"SSL_CERT_FILE": authority, "HTTPS_PROXY": proxy.URL, "NO_PROXY": "", "no_proxy": ""} {
		t.Setenv(name, value)
	}
	_, err = extract(t, "registry.invalid/rack:v1", "/manager")
	must(t, err)
	_, err = Resolve(t.Context(), "other.invalid/rack:v1")
	expectError(t, err, "certificate is valid for registry.invalid")
}

type noNetwork struct{}

func (noNetwork) RoundTrip(*http.Request) (*http.Response, error) { return nil, errors.New("sent") }

func TestPlainHTTP(t *testing.T) {
	for _, test := range []struct {
		local         bool
		address, want string
	}{
		{true, "http://127.0.0.1:1", "sent"}, {false, "https://registry.invalid", "sent"},
		{true, "http://registry.invalid", "plain HTTP"}, {false, "http://registry.invalid", "plain HTTP"}, {false, "http://127.0.0.1:1", "plain HTTP"},
	} {
		_, err := guard{noNetwork{}, test.local}.RoundTrip(httptest.NewRequest(http.MethodGet, test.address, nil))
		expectError(t, err, test.want)
	}
}
