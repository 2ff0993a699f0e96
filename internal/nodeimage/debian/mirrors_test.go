// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFiles(t testing.TB, dir string, files map[string]string) string {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func expectText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q does not contain %q", text, part)
		}
	}
}

const sourceStanzas = `# a comment
Types: deb
URIs: http://s.example/debian-security
Suites: bookworm-security
Components: main

Types: deb deb-src
URIs: tor+http://hidden.example
# old: http://snapshot.example/debian
 http://m.example/debian/
suites: bookworm-updates
 bookworm
Components: main contrib
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
`

func TestFindMirrors(t *testing.T) {
	const (
		servers  = defaultMirror + " " + defaultMirror + " " + defaultSecurityMirror
		complete = "http://m.example/debian http://m.example/debian http://s.example/debian-security"
		vendor   = "deb [signed-by=/etc/apt/keyrings/vendor.gpg] https://vendor.example bookworm main\n"
	)
	list := writeFiles(t, t.TempDir(), map[string]string{"list": "# first\nhttps://cloud.example/debian\tpriority:1\n"}) + "/list"
	for name, test := range map[string]struct{ lines, stanzas, mirror, security, want string }{
		"no apt":            {want: servers},
		"Ubuntu":            {lines: "deb http://u.example jammy main\ndeb http://u.example jammy-security main\n", want: servers},
		"one suite":         {lines: "# deb http://old.example bookworm main\ndeb\thttp://m.example bookworm contrib main", want: "http://m.example"},
		"options":           {lines: "deb [ arch=amd64 ] http://[::1]:81/d bookworm main\n", want: "http://[::1]:81/d"},
		"IPv6":              {lines: "deb http://[::1]/d bookworm main\n", want: "http://[::1]/d"},
		"stanzas":           {stanzas: sourceStanzas, want: complete},
		"CRLF and a mark":   {stanzas: "\ufeff" + strings.ReplaceAll(sourceStanzas[len("# a comment\n"):], "\n", "\r\n"), want: complete},
		"disabled":          {stanzas: "Enabled: no\n" + sourceStanzas, want: "http://m.example/debian http://m.example/debian"},
		"other component":   {lines: "deb http://x.example bookworm non-free\n", want: servers},
		"source packages":   {lines: "deb-src http://x.example bookworm main\n", want: servers},
		"passwords":         {lines: "deb https://me:secret@x.example bookworm main\ndeb https://me@y.example bookworm main\ndeb https://z.example bookworm main\n", want: "https://z.example"},
		"folder":            {lines: "deb file:/mirror bookworm main\n", want: "file:/mirror"},
		"unknown methods":   {lines: "deb cdrom:[Debian]/ bookworm main\ndeb mirror+file:/nowhere bookworm main\n", want: servers},
		"list of mirrors":   {lines: "deb mirror+file://" + list + " bookworm main\n", want: "https://cloud.example/debian"},
		"vendor and Debian": {lines: vendor, stanzas: sourceStanzas, want: complete},
		"own keys":          {lines: vendor, want: "https://vendor.example, then " + servers},
		"another release":   {lines: vendor, stanzas: strings.ReplaceAll(sourceStanzas, "bookworm", "trixie"), want: complete + ", then " + servers},
		"setting":           {stanzas: sourceStanzas, mirror: "https://a.example/debian/", want: "https://a.example/debian https://a.example/debian https://a.example/debian-security"},
		"both settings":     {mirror: "file:///a", security: "file:///b", want: "file:///a file:///a file:///b"},
		"security only":     {lines: "deb http://m.example bookworm main", security: "file:///b", want: "http://m.example file:///b"},
	} {
		dir := writeFiles(t, t.TempDir(), map[string]string{"sources.list.d/a.list": test.lines, "sources.list.d/debian.sources": test.stanzas})
		t.Setenv(MirrorEnvironment, test.mirror)
		t.Setenv(SecurityMirrorEnvironment, test.security)
		m, err := findMirrors(dir)
		got := strings.Join(strings.Fields(m.Release+" "+m.Updates+" "+m.Security), " ")
		if f := m.fallback; f != nil {
			got += ", then " + f.Release + " " + f.Updates + " " + f.Security
		}
		if err != nil || got != test.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, test.want)
		}
	}
}

func TestInvalidEnvironment(t *testing.T) {
	dir := writeFiles(t, t.TempDir(), map[string]string{"empty": "", "text": "secret"})
	for name, values := range map[string][]string{
		MirrorEnvironment:         {"mirror.example/debian", "/srv/debian", "https://me:secret@m.example", "ftp://m.example", "file://srv/debian", "http://m.example?secret", "/"},
		SecurityMirrorEnvironment: {"http://"},
		KeyringEnvironment:        {dir, dir + "/missing", dir + "/empty", dir + "/text"},
	} {
		for _, value := range values {
			t.Setenv(name, value)
			if err := CheckEnvironment(); err == nil || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%s=%s: %v", name, value, err)
			}
		}
		t.Setenv(name, "")
	}
}
