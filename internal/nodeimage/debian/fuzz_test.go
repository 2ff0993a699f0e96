// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bytes"
	"io"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/clearsign"
)

func FuzzHostFiles(f *testing.F) {
	for _, seed := range []string{sourceStanzas, "deb [a=b] http://m bookworm main # c", "machine m:1/p login a password b", `Acquire::Check-Date "no";`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range append(parseSourceLines(text), parseSourceStanzas(text)...) {
			if usableMirror(s.mirror) && must(url.Parse(s.mirror)).User != nil {
				t.Errorf("%q has credentials", s.mirror)
			}
		}
		for _, l := range parseLogins(text) {
			if l.matches(&url.URL{Scheme: "http", Host: "m"}) && !strings.Contains(strings.ToLower(text), "http://") {
				t.Error("a password would travel unencrypted")
			}
		}
		parseSettings(text).off("Acquire::Check-Date")
	})
}

// FuzzRelease checks that no other text than the signed one is accepted.
func FuzzRelease(f *testing.F) {
	m := newTestMirror()
	f.Add(m.files[inRelease])
	f.Add(m.releases[Suite])
	f.Fuzz(func(t *testing.T, text string) {
		r, _ := parseRelease(text, Suite, signedAt, nil)
		for name, file := range r.files {
			if len(file.sha256) != 64 || file.size < 0 {
				t.Errorf("%s: %v", name, file)
			}
		}
		block, _ := clearsign.Decode([]byte(text))
		if block != nil && verify(openpgp.EntityList{m.key}, block.Bytes, block.ArmoredSignature.Body, signedAt) == nil &&
			strings.Join(strings.Fields(string(block.Bytes)), " ") != strings.Join(strings.Fields(m.releases[Suite]), " ") {
			t.Errorf("accepted %q", block.Bytes)
		}
	})
}

func FuzzIndex(f *testing.F) {
	f.Add(newTestMirror().files[indexPath])
	f.Add("Package: a\nArchitecture: all\nEssential: yes\nDepends: b:any (>= 1) | c,\n x\n\nPackage: b\nArchitecture: all\nVersion: 1\nProvides: x (= 1)\nBreaks: a (<< 0)\n")
	f.Fuzz(func(t *testing.T, text string) {
		c := newCatalog(parseIndex(text, "", "amd64"), "amd64")
		packages, _ := c.Resolve(c.Essential())
		for _, p := range packages {
			if _, _, name, err := p.file(); err == nil && name != filepath.Base(name) {
				t.Errorf("%q is outside the cache", name)
			}
		}
	})
}

func FuzzVersions(f *testing.F) {
	f.Add("1:2.0~a-1", "1:2.00-1+b1", "3")
	f.Fuzz(func(t *testing.T, a, b, c string) {
		if compareVersions(a, a) != 0 || compareVersions(a, b) != -compareVersions(b, a) ||
			compareVersions(a, b) <= 0 && compareVersions(b, c) <= 0 && compareVersions(a, c) > 0 {
			t.Error("not an order")
		}
	})
}

func FuzzFiles(f *testing.F) {
	for _, form := range []string{"", ".gz", ".xz", ".zst"} {
		f.Add([]byte(newDeb("files", form)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if content, err := Files(bytes.NewReader(data)); err == nil {
			_, _ = io.CopyN(io.Discard, content, 1<<20)
		}
		if got := must(io.ReadAll(must(Files(strings.NewReader(newDeb(string(data), "")))))); !bytes.Equal(got, data) {
			t.Errorf("got %q", got)
		}
	})
}
