// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/clearsign"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/ulikunitz/xz"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// must returns the result of a step of a test's setup.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// signedAt is the time of the test mirror's keys and files.
var signedAt = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

func keyConfig(lifetime time.Duration) *packet.Config {
	return &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, KeyLifetimeSecs: uint32(lifetime.Seconds()), Time: func() time.Time { return signedAt }}
}

func newKey(lifetime time.Duration) *openpgp.Entity {
	return must(openpgp.NewEntity("mirror", "", "", keyConfig(lifetime)))
}

// through returns a text as a filter writes it.
func through(text string, filter func(io.Writer) (io.WriteCloser, error)) string {
	var result bytes.Buffer
	w := must(filter(&result))
	must(io.WriteString(w, text))
	must(0, w.Close())
	return result.String()
}

func compress(text, form string) string {
	switch form {
	case ".xz":
		return through(text, func(w io.Writer) (io.WriteCloser, error) { return xz.WriterConfig{DictCap: 4096}.NewWriter(w) })
	case ".gz":
		return through(text, func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil })
	}
	return text
}

func sign(text string, keys ...*openpgp.Entity) string {
	var private []*packet.PrivateKey
	for _, key := range keys {
		private = append(private, key.PrivateKey)
	}
	return through(text, func(w io.Writer) (io.WriteCloser, error) { return clearsign.EncodeMulti(w, private, keyConfig(0)) })
}

func newDeb(files, form string) string {
	deb := "!<arch>\n"
	for _, member := range [][2]string{{"debian-binary", "2.0\n"}, {"control.tar", "odd"}, {"data.tar" + form, compress(files, form)}} {
		deb += fmt.Sprintf("%-48s%-10d`\n%s%s", member[0], len(member[1]), member[1], "\n"[:len(member[1])%2])
	}
	return deb
}

const (
	inRelease = "dists/" + Suite + "/InRelease"
	indexPath = "dists/" + Suite + "/main/binary-amd64/Packages"
	fixedDeb  = "pool/tool_1:1.0+fix.deb"
)

// testMirror has the package tool in all suites, and its newest version among the security fixes.
type testMirror struct {
	key      *openpgp.Entity
	files    map[string]string
	releases map[string]string // the unsigned texts, by suite

	mutex    sync.Mutex
	requests []string
}

func newTestMirror() *testMirror {
	m := &testMirror{key: newKey(0), files: map[string]string{}, releases: map[string]string{}}
	m.publish(Suite, "1:1.0", "")
	m.publish(UpdatesSuite, "2.0", "")
	m.publish(SecuritySuite, "1:1.0+fix", "Valid-Until: Mon, 1 Jan 2125 00:00:00 UTC\n")
	return m
}

func (m *testMirror) publish(suite, version, fields string) {
	deb, name := newDeb("files of "+version, ".xz"), "pool/tool_"+version+".deb"
	m.files[name] = deb
	index := fmt.Sprintf("Package: tool\nVersion: %s\nArchitecture: amd64\nEssential: yes\nFilename: %s\nSize: %d\nSHA256: %x\n\n", version, name, len(deb), sha256.Sum256([]byte(deb))) +
		"Package: tool\nVersion: 9:9\nArchitecture: arm64\n"
	release := "Codename: " + suite + "\nDate: Mon, 01 Jan 2024 00:00:00 UTC\nAcquire-By-Hash: yes\n" + fields + "SHA256:\n"
	for _, form := range []string{"", ".gz", ".xz"} {
		content := compress(index, form)
		m.files["dists/"+suite+"/main/binary-amd64/Packages"+form] = content
		release += fmt.Sprintf(" %x %d main/binary-amd64/Packages%s\n", sha256.Sum256([]byte(content)), len(content), form)
	}
	m.releases[suite] = release
	m.files["dists/"+suite+"/InRelease"] = sign(release, m.key)
}

func (m *testMirror) remove(prefix string) {
	maps.DeleteFunc(m.files, func(name, _ string) bool { return strings.HasPrefix(name, prefix) })
}

func (m *testMirror) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mutex.Lock()
	m.requests = append(m.requests, strings.TrimSpace(r.RequestURI+" "+r.Header.Get("Range")))
	m.mutex.Unlock()
	if content, found := m.files[r.URL.Path[1:]]; found {
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
		return
	}
	http.NotFound(w, r)
}

// serve returns a host that trusts the mirror.
func (m *testMirror) serve(t *testing.T) *host {
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	return &host{
		mirrors: Mirrors{Release: server.URL, Updates: server.URL, Security: server.URL, origin: "from a test"},
		keys:    openpgp.EntityList{m.key},
		client:  &releases.Client{Transport: settings{}.transport(), RetryDelay: time.Millisecond},
		now:     signedAt.Add(48 * time.Hour),
	}
}

// openTest returns the archive of a host, and its notices or its error as text.
func openTest(t *testing.T, h *host) (a *Archive, said string) {
	notice := func(format string, values ...any) { said += fmt.Sprintf(format, values...) + "\n" }
	a, err := h.open(t.Context(), Options{Architecture: "amd64", Work: t.TempDir(), Downloads: t.TempDir(), Notice: notice})
	if err != nil {
		return nil, err.Error()
	}
	return a, said
}
