// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

const ownImage = "localhost/slipway-controllers:v1-abc"

// fillCache writes a bundle and an image to a new cache, and returns their supplies.
func (h *testHost) fillCache() []Supply {
	cache := h.TempDir()
	h.Setenv("SLIPWAY_CACHE", cache)
	store := func(dir, content string) bundles.File {
		file := h.file("stored", content)
		h.write(filepath.Join(dir, file.SHA256), content)
		return bundles.File{Size: file.Size, SHA256: file.SHA256}
	}
	dir := bundles.Dir(cache, "v1.37.0", "amd64")
	bundle := bundles.Bundle{Version: "v1.37.0", Architecture: "amd64", Agent: store(dir, "agent"), Node: store(dir, "node"), Addons: store(dir, "addons")}
	h.write(filepath.Join(dir, bundles.ManifestFile), string(must(json.Marshal(bundle))))
	store(bundles.ControllersDir(cache, ownImage), "image")
	return must(FindSupplies(must(bundles.List("")), ownImage))
}

// supply returns the first error of the operations.
func (h *testHost) supply(supplies []Supply) error {
	for range 3 * len(supplies) {
		next := NextSupply(claimed("a"), h.progress(), supplies)
		if next == nil {
			return nil
		}
		if err := h.try(next); err != nil {
			return err
		}
	}
	h.Fatalf("the host never has all supplies:\n%s", h.tree())
	return nil
}

// Controllers on a host must be able to pass its supplies on, whenever their delivery was interrupted.
func TestSuppliesSurviveKills(t *testing.T) {
	h := newHost(t)
	supplies, cache := h.fillCache(), os.Getenv("SLIPWAY_CACHE")
	for point, killed := 1, true; killed; point++ {
		t.Setenv("SLIPWAY_CACHE", cache)
		h.reset()
		empty := h.tree()
		h.do(h.installation("a")...)
		h.check(h.supply(supplies[:len(supplies)-1]))
		h.preamble = killedAt(point)
		killed = h.supply(supplies) != nil
		h.preamble = ""
		h.check(h.supply(supplies))

		t.Setenv("SLIPWAY_CACHE", h.root+SuppliesDirectory)
		passedOn := must(FindSupplies(must(bundles.List("")), ownImage))
		if len(passedOn) != len(supplies) || NextSupply(On{}, h.progress(), passedOn) != nil || strings.Count(contentOf(h.control+"/log"), "import ") != 1 {
			t.Fatalf("kill %d: the agent did\n%sand the host has\n%s", point, contentOf(h.control+"/log"), h.tree())
		}
		if imported := h.progress().Imported; len(imported) > 0 {
			t.Errorf("the image counts as the add-ons of %v", imported)
		}
		if h.do(Clean{claimed("a")}); h.tree() != empty {
			t.Fatalf("kill %d: the clean-up leaves\n%s", point, h.tree())
		}
	}
}

func TestDamagedSupplyIsSentAgain(t *testing.T) {
	h := newHost(t)
	supplies := h.fillCache()
	h.do(h.installation("a")...)
	h.write(h.state("incoming/"+supplies[0].File.SHA256), "AGENT")
	h.refuses(NextSupply(claimed("a"), h.progress(), supplies), "UploadFailed", "is sent again")
	h.check(h.supply(supplies))
	if got := contentOf(h.state("cache/" + supplies[0].Place)); got != "agent" {
		t.Errorf("the host keeps %q", got)
	}
}
