// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/test/buildtest"
)

func startEngine(t *testing.T) (*buildtest.FakeEngine, oci.Engine) {
	t.Helper()
	fake, address := buildtest.ServeEngine(t)
	e, err := oci.Open(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	return fake, e
}

func testLayer(t *testing.T, content string) oci.Layer {
	t.Helper()
	return oci.Layer{Path: filepath.Join(buildtest.WriteTree(t, map[string]string{"tree/file": content}), "tree"), Origin: content}
}

func TestLoadAndReuse(t *testing.T) {
	fake, e := startEngine(t)
	r := record{dir: filepath.Join(t.TempDir(), "images"), name: "node"}
	const reference = "slipway/node:v1.37.1"
	layers := []oci.Layer{testLayer(t, "base"), testLayer(t, "top")}
	load := func(content string) buildenv.Image {
		t.Helper()
		config := oci.ImageConfig{Labels: map[string]string{oci.ContentLabel: content}, Volumes: map[string]struct{}{"/var": {}}}
		if err := e.Load(t.Context(), []string{reference}, config, time.Unix(0, 0), layers); err != nil {
			t.Fatal(err)
		}
		image, err := r.finish(t.Context(), e, reference, content, []byte("{}"))
		if err != nil {
			t.Fatal(err)
		}
		return image
	}
	expectReuse := func(content string, want bool) {
		t.Helper()
		image, ok, err := r.reusable(t.Context(), e, reference, content)
		if err != nil || ok != want || ok != image.Reused {
			t.Errorf("content %s: reusable %v, %v; want %v", content, ok, err, want)
		}
	}
	expectReuse("one", false) // neither engine nor cache has the image
	first := load("one")
	if first.ID == "" || first.Size != 1234 || first.SBOM != r.sbom() || first.Reused {
		t.Errorf("%+v", first)
	}
	if len(fake.Removed) > 0 {
		t.Errorf("removed %v, but nothing was replaced", fake.Removed)
	}
	expectReuse("one", true)
	expectReuse("two", false) // an input changed

	second := load("two")
	if diff := cmp.Diff([]string{first.ID}, fake.Removed); diff != "" {
		t.Error(diff)
	}
	expectReuse("two", true)

	// Another image has the reference and a copy of the label.
	fake.Images[reference].ID = "sha256:other"
	expectReuse("two", false)
	fake.Images[reference].ID = second.ID
	expectReuse("two", true)
	// The bill of materials was removed.
	if err := os.Remove(r.sbom()); err != nil {
		t.Fatal(err)
	}
	expectReuse("two", false)
	load("two")
	// The image was removed.
	delete(fake.Images, reference)
	expectReuse("two", false)
}

func TestUnfitEngineIsRefusedBeforeTheBuild(t *testing.T) {
	buildtest.NoGo(t)
	for info, want := range map[string][]string{
		`{"SecurityOptions": ["name=seccomp,profile=builtin", "name=rootless"]}`:     {"rootless", "DOCKER_HOST"},
		`{"OperatingSystem": "Docker Desktop", "KernelVersion": "6.10.14-linuxkit"}`: {"is Docker Desktop", "install Docker Engine"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Api-Version", "1.47")
			_, _ = io.WriteString(w, info)
		}))
		defer server.Close()
		for _, build := range []Build{BuildNode, BuildLoadBalancer} {
			_, err := build(t.Context(), buildenv.Options{Docker: "tcp://" + server.Listener.Addr().String(), CacheDir: t.TempDir(),
				Version: catalog.PinnedVersions()[0]})
			buildtest.ExpectError(t, err, want...)
		}
	}
}
