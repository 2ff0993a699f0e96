// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"archive/tar"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/test/buildtest"
)

// buildDeb returns a decompressed package with the given files.
func buildDeb(t *testing.T, name string, files map[string]string) ArchivedPackage {
	t.Helper()
	entries := [][2]string{{"./", ""}, {"./lib/", ""}}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		entries = append(entries, [2]string{"./" + path, files[path]})
	}
	archive, err := os.ReadFile(exportOf(t, entries...).file.Name())
	if err != nil {
		t.Fatal(err)
	}
	dir := buildtest.WriteTree(t, map[string]string{"deb": fmt.Sprintf("!<arch>\n%-48s%-10d`\n%s", "data.tar", len(archive), archive)})
	p := ArchivedPackage{Package: Package{name, "1", "all"}, path: filepath.Join(dir, "deb"), files: filepath.Join(dir, "tar")}
	if err := decompressPackage(p.path, p.files); err != nil {
		t.Fatal(err)
	}
	return p
}

// TestDebs verifies that files of packages get their place in a system in which /lib and /sbin are links.
func TestDebs(t *testing.T) {
	library := buildDeb(t, "libx", map[string]string{"lib/x/libx.so.1": "library", "lib64/ld.so": "-> /lib/x/libx.so.1", "usr/share/doc/libx/copyright": "free"})
	program := buildDeb(t, "x", map[string]string{"sbin/x": "program", "etc/x.conf": "settings"})

	path := filepath.Join(t.TempDir(), "layer.tar")
	sets := packageSets{essential: []ArchivedPackage{library}, node: []ArchivedPackage{library, program}}
	if err := writeInstallLayer(t.Context(), sets, path); err != nil {
		t.Fatal(err)
	}
	var names []string
	seen := map[string]bool{}
	for _, line := range buildtest.ListTar(t, path) {
		fields := strings.Fields(line)
		if seen[fields[1]] {
			t.Errorf("%s is twice in the layer, which engines refuse", fields[1])
		}
		seen[fields[1]] = true
		if fields[0] != "5" {
			names = append(names, fields[1])
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(mergedDirs(runtime.GOARCH), name) })
	want := []string{"usr/lib/x/libx.so.1", "usr/lib64/ld.so", "usr/share/doc/libx/copyright", "slipway/install", "slipway/essential/libx.deb", "slipway/other/x.deb"}
	if diff := cmp.Diff(want, names); diff != "" {
		t.Error(diff)
	}

	dir := t.TempDir()
	owners, err := unpackPrograms(t.Context(), []ArchivedPackage{library, program}, dir)
	if err != nil {
		t.Fatal(err)
	}
	// The link must not lead to a file of this host.
	if data, err := os.ReadFile(filepath.Join(dir, "usr/lib64/ld.so")); err != nil || string(data) != "library" {
		t.Errorf("%q, %v", data, err)
	}
	if owners["usr/sbin/x"].Name != "x" || owners["usr/lib64/ld.so"].Name != "libx" || len(owners) != 3 {
		t.Errorf("%v", owners)
	}

	broken := program
	broken.path = filepath.Join(t.TempDir(), "broken.deb")
	if err := os.WriteFile(broken.path, []byte("no archive"), 0o644); err != nil {
		t.Fatal(err)
	}
	buildtest.ExpectError(t, decompressPackage(broken.path, broken.files), broken.path, "no Debian package")
}

// installEngine is an engine whose containers run the installation at once.
type installEngine struct {
	buildtest.FakeEngine
	exitCode int
	left     []string // containers and images with the label of this owner
	removed  []string
}

func (f *installEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1."), "/")
	file := func(name, content string) {
		archive := tar.NewWriter(w)
		_ = archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: int64(len(content)), Mode: 0o644})
		_, _ = io.WriteString(archive, content)
		_ = archive.Close()
	}
	switch {
	case path == "containers/json" || path == "images/json" && strings.Contains(r.URL.RawQuery, "installs-base-for"):
		var items []map[string]string
		for _, id := range f.left {
			if strings.HasPrefix(path, strings.TrimRight(id, "0123456789")) && strings.Contains(r.URL.Query().Get("filters"), `"`+installLabel+`=me:/cache"`) {
				items = append(items, map[string]string{"Id": id})
			}
		}
		_ = json.NewEncoder(w).Encode(items)
	case path == "containers/create":
		f.left = append(f.left, "containers2", "images2")
		_, _ = io.WriteString(w, `{"Id":"containers2"}`)
	case r.Method == http.MethodDelete:
		id := path[strings.LastIndex(path, "/")+1:]
		f.removed = append(f.removed, id)
		f.left = slices.DeleteFunc(f.left, func(other string) bool { return other == id })
		_, _ = io.WriteString(w, `[]`)
	case strings.HasSuffix(path, "/start"):
		w.WriteHeader(http.StatusNoContent)
	case strings.HasSuffix(path, "/wait"):
		_ = json.NewEncoder(w).Encode(map[string]int{"StatusCode": f.exitCode})
	case strings.HasSuffix(path, "/archive"):
		w.Header().Set("X-Docker-Container-Path-Stat", "e30=")
		file("log", "dpkg: the reason")
	case strings.HasSuffix(path, "/export"):
		file("slipway/packages", "dpkg 1 all\n")
	default:
		f.FakeEngine.ServeHTTP(w, r)
	}
}

// TestInstallInContainer verifies that the installer removes its containers and images, also after a
// killed build.
func TestInstallInContainer(t *testing.T) {
	fake := &installEngine{FakeEngine: buildtest.FakeEngine{Images: map[string]*buildtest.FakeImage{}}, left: []string{"containers1", "images1"}}
	server := httptest.NewServer(fake)
	t.Cleanup(server.Close)
	e, err := oci.Open(t.Context(), strings.Replace(server.URL, "http://", "tcp://", 1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	i := baseInstaller{engine: e, owner: "me:/cache", work: t.TempDir()}
	tree, err := i.install(t.Context(), packageSets{})
	if err != nil {
		t.Fatal(err)
	}
	defer tree.close()
	if diff := cmp.Diff([]Package{{"dpkg", "1", "all"}}, tree.packages()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"containers1", "images1", "containers2", "images2"}, fake.removed); diff != "" {
		t.Error(diff)
	}

	fake.exitCode, fake.removed = 2, nil
	_, err = i.install(t.Context(), packageSets{})
	buildtest.ExpectError(t, err, "exit code 2", "dpkg: the reason")
	if len(fake.left) != 0 {
		t.Errorf("left %v", fake.left)
	}
}
