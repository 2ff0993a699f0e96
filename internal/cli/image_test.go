// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

func TestImageBuildRefusesArchitectures(t *testing.T) {
	for line, want := range map[string]string{
		"image build --architecture arm64":          "--architecture needs --hosts",
		"image build --hosts --architecture x86_64": "use amd64 or arm64",
	} {
		tool, _, failures := newTool()
		if code := tool.run(t.Context(), strings.Fields(line)); code != exitUsage || !strings.Contains(failures.String(), want) {
			t.Errorf("slipway %s: exit code %d, %s", line, code, failures)
		}
	}
}

// writeBundle writes a bundle of 3 MB to $SLIPWAY_CACHE.
func writeBundle(t *testing.T, version, architecture string) {
	t.Helper()
	dir, file := bundles.Dir(os.Getenv("SLIPWAY_CACHE"), version, architecture), bundles.File{Size: 1_000_000, SHA256: strings.Repeat("a", 64)}
	manifest, err := json.Marshal(bundles.Bundle{Version: version, Architecture: architecture, Agent: file, Node: file, Addons: file})
	err = errors.Join(err, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, bundles.ManifestFile), manifest, 0o644),
		os.WriteFile(filepath.Join(dir, file.SHA256), make([]byte, file.Size), 0o644))
	if err != nil {
		t.Fatal(err)
	}
}

func TestImageListShowsBundlesWithoutEngine(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("SLIPWAY_CACHE", cache)
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(cache, "missing.sock"))
	tool, _, _ := newTool()
	if code := tool.run(t.Context(), []string{"image", "list"}); code == 0 {
		t.Error("no error without an engine and without bundles")
	}

	writeBundle(t, "v1.37.1", "arm64")
	tool, out, notes := newTool()
	code := tool.run(t.Context(), []string{"image", "list"})
	if got := strings.Join(strings.Fields(out.String()), " "); code != 0 || got != "IMAGE SIZE STATE hosts/v1.37.1-arm64 3 MB built" {
		t.Errorf("exit code %d, %s%s", code, out, notes)
	}
	if !strings.Contains(notes.String(), "cannot list images for containers") {
		t.Errorf("no note on the engine: %s", notes)
	}
}
