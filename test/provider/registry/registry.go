// SPDX-License-Identifier: Apache-2.0

// Package registry serves the images of providers on loopback, with faults on request.
package registry

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// User and Password are the login of a private registry.
const User, Password = "reader", "secret-of-the-registry"

// Fault changes the answers of a registry.
type Fault string

// Damaged, Broken and Stalled apply to layers.
const (
	None          Fault = ""
	Closed        Fault = "closed"
	WrongManifest Fault = "wrong manifest"
	Damaged       Fault = "damaged"
	Broken        Fault = "broken"
	Stalled       Fault = "stalled"
)

// Registry is a registry in memory.
type Registry struct {
	// Host is the address with the port.
	Host string
	// Private demands the login, and repeats a wrong one in its answer.
	Private atomic.Bool
	// Layers counts the downloads of layers.
	Layers atomic.Int32

	fault atomic.Value
	store http.Handler
}

// Start serves a registry by plain HTTP until the test ends.
func Start(t testing.TB) *Registry {
	r := &Registry{store: registry.New(registry.Logger(log.New(io.Discard, "", 0)))}
	server := httptest.NewServer(r)
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	r.Host = server.Listener.Addr().String()
	return r
}

// Set selects the fault of the next requests.
func (r *Registry) Set(fault Fault) { r.fault.Store(fault) }

func (r *Registry) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	fault, _ := r.fault.Load().(Fault)
	switch user, password, _ := request.BasicAuth(); {
	case fault == Closed:
		http.NotFound(w, request)
		return
	case r.Private.Load() && (user != User || password != Password):
		w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
		http.Error(w, "wrong password "+password, http.StatusUnauthorized)
		return
	case request.Method != http.MethodGet:
		r.store.ServeHTTP(w, request)
		return
	}
	answer := httptest.NewRecorder()
	r.store.ServeHTTP(answer, request)
	body := bytes.Clone(answer.Body.Bytes())
	isLayer := strings.Contains(request.URL.Path, "/blobs/") && !bytes.HasPrefix(body, []byte("{"))
	if fault == WrongManifest && strings.Contains(request.URL.Path, "/manifests/") {
		body = append(body, ' ')
	}
	if isLayer {
		r.Layers.Add(1)
	}
	w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(answer.Code)
	switch {
	case isLayer && fault == Damaged:
		body[len(body)/2]++
	case isLayer && (fault == Broken || fault == Stalled):
		body = body[:len(body)/2]
	}
	_, _ = w.Write(body) // the client reports errors
	if isLayer && fault == Stalled {
		_ = http.NewResponseController(w).Flush()
		<-request.Context().Done()
	}
}

// Push stores an image or an index as NAME:TAG, and returns its digest.
func (r *Registry) Push(t testing.TB, tag string, content partial.WithRawManifest) string {
	t.Helper()
	reference, err := name.NewTag(r.Host + "/" + tag)
	must(t, err)
	must(t, remote.Push(reference, content, remote.WithAuth(&authn.Basic{Username: User, Password: Password})))
	manifest, err := content.RawManifest()
	must(t, err)
	digest, _, err := v1.SHA256(bytes.NewReader(manifest))
	must(t, err)
	return digest.String()
}

// Archive returns a tar archive. Its entries have the forms PATH=CONTENT, FOLDER/, PATH>TARGET for a symbolic link and PATH#TARGET for a hard link.
func Archive(t testing.TB, entries ...string) []byte {
	t.Helper()
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	for _, entry := range entries {
		header, text := &tar.Header{Typeflag: tar.TypeDir, Name: entry, Mode: 0o755}, ""
		if i := strings.IndexAny(entry, "=>#"); i >= 0 && entry[i] == '=' {
			header.Typeflag, header.Name, text = tar.TypeReg, entry[:i], entry[i+1:]
		} else if i >= 0 {
			header.Typeflag, header.Name, header.Linkname = map[byte]byte{'>': tar.TypeSymlink, '#': tar.TypeLink}[entry[i]], entry[:i], entry[i+1:]
		}
		header.Size = int64(len(text))
		must(t, archive.WriteHeader(header))
		_, err := io.WriteString(archive, text)
		must(t, err)
	}
	must(t, archive.Close())
	return content.Bytes()
}

// Layer returns an Archive in the format of gzip. It is not compressed, which saves time.
func Layer(t testing.TB, entries ...string) []byte {
	t.Helper()
	var content bytes.Buffer
	packed, err := gzip.NewWriterLevel(&content, gzip.NoCompression)
	must(t, err)
	_, err = packed.Write(Archive(t, entries...))
	must(t, err)
	must(t, packed.Close())
	return content.Bytes()
}

// Image returns an image for Linux.
func Image(t testing.TB, architecture string, config v1.Config, layers ...[]byte) v1.Image {
	t.Helper()
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: architecture, Config: config})
	must(t, err)
	for _, layer := range layers {
		image, err = mutate.AppendLayers(image, static.NewLayer(layer, types.DockerLayer))
		must(t, err)
	}
	return image
}

// Index returns an index of images by their architectures.
func Index(images map[string]v1.Image) v1.ImageIndex {
	var index v1.ImageIndex = empty.Index
	for architecture, image := range images {
		platform := &v1.Platform{OS: "linux", Architecture: architecture}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: platform}})
	}
	return index
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
