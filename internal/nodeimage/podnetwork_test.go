// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestNetworkTags(t *testing.T) {
	dir := buildtest.WriteTree(t, map[string]string{"podnetwork/version.txt": "v0.12.3\n"})
	version, series, err := networkTags(dir)
	if err != nil || version != "v0.12.3" || series != "v0.12" {
		t.Errorf("%q, %q, %v", version, series, err)
	}
	for _, broken := range []string{"0.1.0", "v0.1", "v0.1.0-beta", ""} {
		_, _, err := networkTags(buildtest.WriteTree(t, map[string]string{"podnetwork/version.txt": broken}))
		buildtest.ExpectError(t, err, "version.txt", "v0.1.0")
	}
	if _, _, err := networkTags("."); err != nil {
		t.Errorf("tags of this checkout: %v", err)
	}
}

func TestBuildNetwork(t *testing.T) {
	testToolchain(t)
	fake, address := buildtest.ServeEngine(t)
	source := buildtest.WriteTree(t, map[string]string{
		"podnetwork/version.txt": "v0.1.0\n",
		"podnetwork/go.mod":      "module example.com/network\n\ngo 1.26.0\n",
		"podnetwork/main.go":     "package main\n\nfunc main() {}\n",
	})
	options := buildenv.Options{SourceDir: source, CacheDir: t.TempDir(), Docker: address}
	build := func(reused bool) buildenv.Image {
		t.Helper()
		image, err := BuildNetwork(t.Context(), options)
		if err != nil {
			t.Fatal(err)
		}
		if image.Reused != reused {
			t.Errorf("reused: %v, want %v", image.Reused, reused)
		}
		return image
	}
	first := build(false)
	if _, err := os.Stat(first.SBOM); err != nil || first.Reference != "slipway.dev/network:v0.1.0" {
		t.Errorf("%+v, %v", first, err)
	}
	for _, reference := range []string{"slipway.dev/network:v0.1.0", "slipway.dev/network:v0.1"} {
		image := fake.Images[reference]
		if image == nil || image.ID != first.ID {
			t.Fatalf("%s is %+v", reference, image)
		}
		if diff := cmp.Diff([]string{"/usr/local/bin/slipway-network"}, image.Config.Entrypoint); diff != "" {
			t.Error(diff)
		}
	}
	if build(true).ID != first.ID {
		t.Error("another image was reused")
	}
	// Manifests use the series, so the image must have that tag too.
	delete(fake.Images, "slipway.dev/network:v0.1")
	build(false)
	build(true)

	// A newer version takes over the series. The older image keeps its version tag for clusters that
	// use it.
	if err := os.WriteFile(filepath.Join(source, "podnetwork", "version.txt"), []byte("v0.1.1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	second := build(false)
	if second.Reference != "slipway.dev/network:v0.1.1" || fake.Images["slipway.dev/network:v0.1"].ID != second.ID ||
		fake.Images["slipway.dev/network:v0.1.0"] == nil {
		t.Errorf("%+v", second)
	}
}

// TestBuildAllRebuildsOnce verifies that NoCache rebuilds each part once, even if several images
// need it.
func TestBuildAllRebuildsOnce(t *testing.T) {
	testToolchain(t)
	cache, p := t.TempDir(), tinyPart(t)
	set := parts.Set{Name: "set", Parts: []parts.Part{p}}
	b := debianbase.In(cache)
	if err := os.MkdirAll(b.Dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(b.RootFS(), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	var made []os.FileInfo
	build := func(ctx context.Context, o buildenv.Options) (buildenv.Image, error) {
		a, err := parts.NewAcquisition(o)
		if err != nil {
			return buildenv.Image{}, err
		}
		if err := a.Ensure(ctx, set); err != nil {
			return buildenv.Image{}, err
		}
		info, err := os.Stat(filepath.Join(a.Dir(set), "tiny"))
		if err != nil {
			return buildenv.Image{}, err
		}
		made = append(made, info)
		// Pretend that this run has installed the base, so that it is not installed again.
		o.MarkRebuilt(b.Dir)
		found, err := debianbase.Ensure(ctx, o, cache)
		return buildenv.Image{Reference: found.Dir}, err
	}
	images := 0
	for range 2 {
		if err := BuildAll(t.Context(), buildenv.Options{NoCache: true, CacheDir: cache}, func(buildenv.Image) { images++ }, build, build); err != nil {
			t.Fatal(err)
		}
	}
	if len(made) != 4 || images != 4 {
		t.Fatalf("%d builds, %d images", len(made), images)
	}
	for i, same := range []bool{true, false, true} {
		if os.SameFile(made[i], made[i+1]) != same {
			t.Errorf("build %d and %d used the same binaries: %v, want %v", i, i+1, !same, same)
		}
	}
}
