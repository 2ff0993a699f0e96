// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// TestEmbeddedSourcesAreComplete compares the inputs of builds in the unpacked sources and in the checkout:
// hashes, packages, and the files that packages embed.
func TestEmbeddedSourcesAreComplete(t *testing.T) {
	tools := testToolchain(t)
	unpacked, err := catalog.UnpackSources(sources.Archive, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var modules []string
	for path := range sources.Files(sources.Archive) {
		if filepath.Base(path) == "go.mod" {
			modules = append(modules, filepath.Dir(path))
		}
	}
	look := func(dir string) (hash, packages string) {
		h := buildenv.NewHash("test")
		if err := h.AddSources(dir); err != nil {
			t.Fatal(err)
		}
		list := Command{Dir: dir, Env: tools.Environment(), Program: tools.Path,
			Args: []string{"list", "-find", "-f", "{{.ImportPath}} {{.GoFiles}} {{.EmbedFiles}}", "./..."}}
		packages, err := list.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return h.Sum(), packages
	}
	for _, module := range modules {
		inCheckout := filepath.Join("..", module)
		if module == "podnetwork" {
			inCheckout = filepath.Join("../..", module)
		}
		wantHash, wantPackages := look(inCheckout)
		if hash, packages := look(filepath.Join(unpacked, module)); hash != wantHash || packages != wantPackages {
			t.Errorf("%s: the checkout has %s\n%s\nthe archive %s\n%s", module, wantHash, wantPackages, hash, packages)
		}
	}
}
