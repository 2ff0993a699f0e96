// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
)

func closedServer() string {
	server := httptest.NewServer(nil)
	server.Close()
	return server.URL
}

func TestRefusedMirrors(t *testing.T) {
	resign := func(old, new string) func(*testMirror, *host) {
		return func(m *testMirror, _ *host) {
			m.files[inRelease] = sign(strings.Replace(m.releases[Suite], old, new, 1), m.key)
		}
	}
	causes := []string{"bad signature", "unknown key", "unreachable", "no signature", "does not have this suite", "not valid at this time"}
	for name, test := range map[string]struct {
		change func(*testMirror, *host)
		want   []string
	}{
		"changed after signing": {func(m *testMirror, _ *host) {
			m.files[inRelease] = strings.Replace(m.files[inRelease], "Hash: yes", "Hash: no", 1)
		}, []string{"bad signature", "proxy"}},
		"cut in the signature": {func(m *testMirror, _ *host) {
			text, _, _ := strings.Cut(m.files[inRelease], "-----BEGIN PGP SIGNATURE")
			m.files[inRelease] = text + "-----BEGIN PGP SIGNATURE-----\n\nwg==\n-----END PGP SIGNATURE-----\n"
		}, []string{"bad signature", "damaged"}},
		"foreign key": {func(m *testMirror, _ *host) { m.files[inRelease] = sign(m.releases[Suite], newKey(0)) }, []string{"unknown key", KeyringEnvironment}},
		"expired key": {func(m *testMirror, h *host) {
			h.keys = append(h.keys, newKey(time.Hour))
			m.files[inRelease] = sign(m.releases[Suite], h.keys[1])
		}, []string{"unknown key", "expired"}},
		"login page": {func(m *testMirror, _ *host) { m.files[inRelease] = "<html>" }, []string{"no signature", "login page"}},
		"unsigned": {func(m *testMirror, _ *host) {
			m.remove(inRelease)
			m.files["dists/"+Suite+"/Release"] = m.releases[Suite]
		}, []string{"no signature"}},
		"no server":     {func(_ *testMirror, h *host) { h.mirrors.Release = closedServer() }, []string{"unreachable", "connection refused", MirrorEnvironment}},
		"no suite":      {func(m *testMirror, _ *host) { m.remove(inRelease) }, []string{"does not have this suite", "404"}},
		"another suite": {resign(Suite, "buster"), []string{"does not have this suite", `"buster"`}},
		"expired":       {resign("SHA256:", "Valid-Until: Tue, 02 Jan 2024 01:00:00 +0100\nSHA256:"), []string{"not valid at this time", "expired on 2024-01-02 00:00 UTC"}},
		"invalid date":  {resign("SHA256:", "Valid-Until: soon\nSHA256:"), []string{"invalid date"}},
		"clock behind":  {func(_ *testMirror, h *host) { h.now = signedAt.AddDate(-1, 0, 0) }, []string{"not valid at this time", "clock shows 2023-01-01"}},
		"only MD5":      {resign("SHA256:", "MD5Sum:"), []string{"no SHA-256 checksum"}},
		"changed index": {func(m *testMirror, _ *host) { m.files[indexPath+".xz"] = "x" + m.files[indexPath+".xz"][1:] }, []string{"checksum", "Packages.xz"}},
		"huge index":    {func(m *testMirror, _ *host) { m.files[indexPath+".xz"] = strings.Repeat("x", 1<<20) }, []string{"the maximum is"}},
		"no index":      {func(m *testMirror, _ *host) { m.remove(indexPath) }, []string{"Packages", "404"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newTestMirror()
			h := m.serve(t)
			test.change(m, h)
			a, said := openTest(t, h)
			if a != nil {
				t.Fatal("the mirror was accepted")
			}
			expectText(t, said, append(test.want, h.mirrors.Release, "from a test")...)
			for _, cause := range append(causes, "apt-get") {
				if cause != test.want[0] && strings.Contains(said, cause) {
					t.Errorf("%q also contains %q", said, cause)
				}
			}
		})
	}
}

func TestAcceptedMirrors(t *testing.T) {
	for name, change := range map[string]func(*testMirror, *host){
		"complete":     func(*testMirror, *host) {},
		"gzip":         func(m *testMirror, _ *host) { m.remove(indexPath + ".xz") },
		"uncompressed": func(m *testMirror, _ *host) { m.remove(indexPath + ".") },
		"during an update": func(m *testMirror, _ *host) {
			index := m.files[indexPath+".xz"]
			m.files[fmt.Sprintf("%s/by-hash/SHA256/%x", filepath.Dir(indexPath), sha256.Sum256([]byte(index)))] = index
			m.files[indexPath+".xz"] = "newer"
		},
		"several keys": func(m *testMirror, h *host) {
			h.keys = append(h.keys, newKey(time.Hour))
			m.files[inRelease] = sign(m.releases[Suite], newKey(0), h.keys[1], m.key)
		},
		"unsigned text around": func(m *testMirror, _ *host) {
			m.files[inRelease] = "Codename: other\n\n" + m.files[inRelease] + "\nValid-Until: soon\n"
		},
		"detached signature": func(m *testMirror, _ *host) {
			var signature bytes.Buffer
			must(0, openpgp.ArmoredDetachSign(&signature, m.key, strings.NewReader(m.releases[Suite]), keyConfig(0)))
			m.remove(inRelease)
			m.files["dists/"+Suite+"/Release"], m.files["dists/"+Suite+"/Release.gpg"] = m.releases[Suite], signature.String()
		},
		"snapshot": func(m *testMirror, h *host) {
			h.now, h.settings = signedAt.AddDate(200, 0, 0), parseSettings(`Acquire::Check-Valid-Until "false";`)
		},
		"no index for all architectures": func(m *testMirror, _ *host) { m.publish(Suite, "1:1.0", "Architectures: all amd64\n") },
		"proxy": func(_ *testMirror, h *host) {
			proxy, transport := h.mirrors.Release, parseSettings(`Acquire::http::Proxy "`+h.mirrors.Release+`";`).transport()
			dial := transport.DialContext
			transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
				if "http://"+address != proxy {
					return nil, errors.New("not through the proxy")
				}
				return dial(ctx, network, address)
			}
			h.client.Transport, h.mirrors.Release = transport, "http://mirror.invalid"
		},
		"folder": func(m *testMirror, h *host) {
			folder := "file:" + writeFiles(t, t.TempDir(), m.files)
			h.mirrors = Mirrors{Release: folder, Updates: folder, Security: folder}
		},
		"wrong guess": func(_ *testMirror, h *host) {
			right := h.mirrors
			h.mirrors = Mirrors{Release: right.Release + "/vendor", Security: closedServer(), fallback: &right}
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newTestMirror()
			h := m.serve(t)
			change(m, h)
			a, said := openTest(t, h)
			if said != "" {
				t.Fatal(said)
			}
			if got := filesOfTool(t, a); got != "files of 1:1.0+fix" || len(a.Updates) != 2 {
				t.Errorf("%q from %v", got, a.Updates)
			}
		})
	}
}

func filesOfTool(t *testing.T, a *Archive) string {
	deb := must(os.ReadFile(must(a.Download(t.Context(), must(a.Resolve(a.Essential()))[0]))))
	return string(must(io.ReadAll(must(Files(bytes.NewReader(deb))))))
}

func TestIndexForAllArchitectures(t *testing.T) {
	const index = "Package: data\nVersion: 1\nArchitecture: all\n"
	m := newTestMirror()
	m.files["dists/"+Suite+"/main/binary-all/Packages"] = index
	m.files[inRelease] = sign(fmt.Sprintf("Architectures: all amd64\n%s %x %d main/binary-all/Packages\n", m.releases[Suite], sha256.Sum256([]byte(index)), len(index)), m.key)
	if a, said := openTest(t, m.serve(t)); said != "" || a.packages["data"] == nil {
		t.Errorf("the package data is missing: %s", said)
	}
}

func TestDescribe(t *testing.T) {
	t.Setenv(MirrorEnvironment, "file://"+writeFiles(t, t.TempDir(), map[string]string{"dists/stable/InRelease": sign("Codename: future\n", newKey(0))}))
	expectText(t, string(must(Describe(t.Context(), "stable"))), "Codename: future")
}

func TestUpdatesAreOptional(t *testing.T) {
	for want, change := range map[string]func(*testMirror, *host){
		"no usable address": func(_ *testMirror, h *host) { h.mirrors.Security = "" },
		"unreachable":       func(_ *testMirror, h *host) { h.mirrors.Security = closedServer() },
		"expired on":        func(_ *testMirror, h *host) { h.now = signedAt.AddDate(200, 0, 0) },
		"bad signature": func(m *testMirror, _ *host) {
			name := "dists/" + SecuritySuite + "/InRelease"
			m.files[name] = strings.Replace(m.files[name], "2125", "2126", 1)
		},
	} {
		m := newTestMirror()
		h := m.serve(t)
		change(m, h)
		a, said := openTest(t, h)
		expectText(t, said, want, "without "+SecuritySuite, SecurityMirrorEnvironment, "--no-cache")
		if a == nil || filesOfTool(t, a) != "files of 1:1.0" || strings.Join(a.Updates, " ") != UpdatesSuite {
			t.Errorf("%s: %+v", want, a)
		}
	}
}

func TestDownload(t *testing.T) {
	m := newTestMirror()
	a, _ := openTest(t, m.serve(t))
	p, deb := *a.packages["tool"], m.files[fixedDeb]
	const name = "tool_1%3a1.0+fix_amd64.deb"
	download := func(want string) {
		t.Helper()
		m.requests = nil
		path, err := a.Download(t.Context(), p)
		if err != nil || filepath.Base(path) != name || string(must(os.ReadFile(path))) != deb || strings.Join(m.requests, ",") != want {
			t.Errorf("%s, %v after %q; want the requests %q", path, err, m.requests, want)
		}
	}
	// A damaged file of the right size, and the start of the right one.
	writeFiles(t, a.downloads, map[string]string{name: "x" + deb[1:], name + "." + p.sha256[:16] + ".partial": deb[:10]})
	download("/pool/tool_1:1.0%2bfix.deb bytes=10-")
	download("")

	must(0, os.Remove(filepath.Join(a.downloads, name)))
	m.files[fixedDeb] = "x" + deb[1:]
	_, err := a.Download(t.Context(), p)
	expectText(t, fmt.Sprint(err), "tool 1:1.0+fix", "checksum")
	if left := must(os.ReadDir(a.downloads)); len(left) > 0 {
		t.Errorf("left %v", left)
	}
	for _, change := range []func(*Package){
		func(p *Package) { p.Name = "../tool" }, func(p *Package) { p.Version = "1/../../x" }, func(p *Package) { p.filename = "../x" },
		func(p *Package) { p.sha256 = "" }, func(p *Package) { p.size = "-1" },
	} {
		invalid := p
		change(&invalid)
		_, err := a.Download(t.Context(), invalid)
		expectText(t, fmt.Sprint(err), "no valid name")
	}
}
