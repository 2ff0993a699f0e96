// SPDX-License-Identifier: Apache-2.0

// Package buildtest has the fixtures of the tests of nodeimage and its packages: trees of files, a mirror of releases and a container engine.
package buildtest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// DockerVariable enables tests that build images and run containers.
const DockerVariable = "SLIPWAY_TEST_DOCKER"

// FakeEngine implements the requests of the Docker API that this package uses. It stores loaded images
// by reference.
type FakeEngine struct {
	Images    map[string]*FakeImage
	LoadError string
	nameless  []string // IDs of images without a reference
	Removed   []string
}

type FakeImage struct {
	ID     string
	Config ocispec.ImageConfig
}

func (f *FakeEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Api-Version", "1.47")
	w.Header().Set("Content-Type", "application/json")
	path := r.URL.Path
	if strings.HasPrefix(path, "/v1.") {
		path = path[strings.Index(path[1:], "/")+1:]
	}
	switch {
	case path == "/_ping":
	case path == "/version":
		_, _ = io.WriteString(w, `{"ApiVersion":"1.47"}`)
	case path == "/info":
		_, _ = io.WriteString(w, `{"DockerRootDir":"/nonexistent"}`)
	case path == "/images/load":
		f.load(w, r.Body)
	case path == "/images/json":
		// The fake does not filter, so it checks that the request has the filters.
		var list []map[string]string
		if filters := r.URL.Query().Get("filters"); strings.Contains(filters, `"dangling"`) && strings.Contains(filters, "slipway.dev/content") {
			for _, id := range f.nameless {
				list = append(list, map[string]string{"Id": id})
			}
		}
		_ = json.NewEncoder(w).Encode(list)
	case r.Method == http.MethodDelete:
		f.Removed = append(f.Removed, strings.TrimPrefix(path, "/images/"))
		_, _ = io.WriteString(w, `[]`)
	case strings.HasSuffix(path, "/json"):
		image := f.Images[strings.TrimSuffix(strings.TrimPrefix(path, "/images/"), "/json")]
		if image == nil {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"message":"No such image"}`)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"Id": image.ID, "Size": 1234, "Config": image.Config})
	default:
		w.WriteHeader(http.StatusNotImplemented)
	}
}

// load reads an archive as the engine does and stores its image.
func (f *FakeEngine) load(w io.Writer, body io.Reader) {
	entries := map[string][]byte{}
	for archive := tar.NewReader(body); ; {
		header, err := archive.Next()
		if err != nil {
			break
		}
		entries[header.Name], _ = io.ReadAll(archive)
	}
	if f.LoadError != "" {
		_ = json.NewEncoder(w).Encode(map[string]any{"errorDetail": map[string]string{"message": f.LoadError}})
		return
	}
	var manifest []struct {
		Config           string
		RepoTags, Layers []string
	}
	var config struct {
		Config ocispec.ImageConfig `json:"config"`
	}
	if json.Unmarshal(entries["manifest.json"], &manifest) != nil || json.Unmarshal(entries[manifest[0].Config], &config) != nil {
		_ = json.NewEncoder(w).Encode(map[string]string{"error": "bad archive"})
		return
	}
	for _, tag := range manifest[0].RepoTags {
		if old := f.Images[tag]; old != nil {
			f.nameless = append(f.nameless, old.ID)
		}
		f.Images[tag] = &FakeImage{ID: manifest[0].Config, Config: config.Config}
	}
	_, _ = io.WriteString(w, `{"stream":"Loaded"}`+"\n")
}

// ServeEngine starts an engine without images and returns its address.
func ServeEngine(t *testing.T) (fake *FakeEngine, address string) {
	t.Helper()
	fake = &FakeEngine{Images: map[string]*FakeImage{}}
	server := httptest.NewServer(fake)
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "")
	return fake, strings.Replace(server.URL, "http://", "tcp://", 1)
}

func Succeed(t *testing.T, steps ...error) {
	t.Helper()
	if err := errors.Join(steps...); err != nil {
		t.Fatal(err)
	}
}

// ListTar returns a line for each entry: type, name, mode, link, content.
func ListTar(t *testing.T, path string) []string {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var lines []string
	for archive := tar.NewReader(file); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return lines
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintf("%c %s %o %q %q", header.Typeflag, header.Name, header.Mode, header.Linkname, content))
	}
}

// Mirror serves release files and counts requests.
type Mirror struct {
	*httptest.Server
	files    map[string][]byte // HOST/PATH
	requests int
}

// StartMirror starts a mirror for an acquisition, and lists the checksums of its files.
func StartMirror(t *testing.T, files map[releases.File]map[string]string) *Mirror {
	t.Helper()
	m := &Mirror{files: map[string][]byte{}}
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.requests++
		data, found := m.files[strings.TrimPrefix(r.URL.Path, "/")]
		if !found {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write(data)
	}))
	t.Cleanup(m.Close)
	var checksums strings.Builder
	for file, programs := range files {
		var data bytes.Buffer
		zipped := gzip.NewWriter(&data)
		archive := tar.NewWriter(zipped)
		for path, content := range programs {
			if err := archive.WriteHeader(&tar.Header{Name: path, Typeflag: tar.TypeReg, Size: int64(len(content)), Mode: 0o755}); err != nil {
				t.Fatal(err)
			}
			if _, err := archive.Write([]byte(content)); err != nil {
				t.Fatal(err)
			}
		}
		if err := archive.Close(); err != nil {
			t.Fatal(err)
		}
		if err := zipped.Close(); err != nil {
			t.Fatal(err)
		}
		m.files[strings.TrimPrefix(file.URL, "https://")] = data.Bytes()
		fmt.Fprintf(&checksums, "sha256:%x %s\n", sha256.Sum256(data.Bytes()), file.URL)
	}
	list := filepath.Join(t.TempDir(), "checksums")
	if err := os.WriteFile(list, []byte(checksums.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv(releases.MirrorEnvironment, m.URL)
	t.Setenv(releases.ChecksumsEnvironment, list)
	return m
}

// NoGo makes the Go toolchain invisible.
func NoGo(t *testing.T) { t.Setenv("PATH", "") }

// WriteTree writes files to a new directory. files maps paths to contents.
func WriteTree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for path, content := range files {
		target := filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(target, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func GoMod(requirements ...string) string {
	return "module example.com/m\n\ngo 1.26.0\n\nrequire (\n\t" + strings.Join(requirements, "\n\t") + "\n)\n"
}

// Checkout creates a tree with the modules of some Kubernetes versions.
func Checkout(t *testing.T, versions ...string) string {
	t.Helper()
	files := map[string]string{
		"internal/nodeimage/runtime/go.mod":      GoMod("github.com/containerd/containerd/v2 v2.4.2 // indirect"),
		"internal/nodeimage/runtime/runc/go.mod": GoMod("github.com/opencontainers/runc v1.6.0 // indirect"),
	}
	for _, version := range versions {
		minor := version[:strings.LastIndex(version, ".")]
		files["internal/nodeimage/"+minor+"/go.mod"] = GoMod("k8s.io/kubernetes " + version)
		files["internal/nodeimage/"+minor+"/etcd/go.mod"] = GoMod("go.etcd.io/etcd/server/v3 v3.7.0")
		files["internal/nodeimage/"+minor+"/coredns/go.mod"] = GoMod("github.com/coredns/coredns v1.14.6 // indirect")
	}
	return WriteTree(t, files)
}

// ExpectError verifies that there is an error whose text contains all parts.
func ExpectError(t *testing.T, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatal("no error")
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q does not contain %q", err, part)
		}
	}
}

// SetArchitecture changes the ELF header of a program, which then does not run.
func SetArchitecture(program []byte, architecture string) {
	binary.LittleEndian.PutUint16(program[18:], uint16(map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}[architecture]))
}
