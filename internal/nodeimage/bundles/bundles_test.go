// SPDX-License-Identifier: Apache-2.0

package bundles

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

func write(t testing.TB, path, content string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func writeBundle(t testing.TB, cache string) (bundle Bundle, manifest string) {
	t.Helper()
	dir := Dir(cache, "v1.37.3", "arm64")
	file := func(content string) File {
		sum := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
		write(t, filepath.Join(dir, sum), content)
		return File{Path: filepath.Join(dir, sum), Size: int64(len(content)), SHA256: sum}
	}
	bundle = Bundle{Version: "v1.37.3", Architecture: "arm64", Agent: file("agent"), Node: file("node"), Addons: file("add-ons")}
	data, err := json.Marshal(bundle)
	if err != nil {
		t.Fatal(err)
	}
	manifest = filepath.Join(dir, ManifestFile)
	write(t, manifest, string(data))
	return bundle, manifest
}

func TestFindAndList(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("SLIPWAY_CACHE", cache)
	want, _ := writeBundle(t, cache)
	if got, err := Find("", "1.37.3", "arm64"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Find = %+v, %v; want %+v", got, err, want)
	}
	for _, other := range [][2]string{{"v1.37.3", "amd64"}, {"v1.37.2", "arm64"}, {"v1/../v1.37.3", "arm64"}, {"v1.37.3", "arm64/."}, {"", ""}} {
		if _, err := Find(cache, other[0], other[1]); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("Find(%q) = %v; want a missing bundle", other, err)
		}
	}
	write(t, filepath.Join(cache, Folder, ".unfinished-v1.37.3-amd64-1", ManifestFile), "{}")
	write(t, filepath.Join(cache, Folder, "v1.36.1-amd64"), "no folder")
	if got, err := List(cache); err != nil || !reflect.DeepEqual(got, []Bundle{want}) {
		t.Errorf("List = %+v, %v; want only %+v", got, err, want)
	}
}

func TestDamagedBundleIsMissing(t *testing.T) {
	for name, damage := range map[string]func(b Bundle, manifest string){
		"removed file":   func(b Bundle, _ string) { _ = os.Remove(b.Addons.Path) },
		"short file":     func(b Bundle, _ string) { write(t, b.Node.Path, "n") },
		"empty manifest": func(_ Bundle, manifest string) { write(t, manifest, "") },
		"no files":       func(_ Bundle, manifest string) { write(t, manifest, `{"version": "v1.37.3", "architecture": "arm64"}`) },
	} {
		cache := t.TempDir()
		damage(writeBundle(t, cache))
		if _, err := Find(cache, "v1.37.3", "arm64"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: Find = %v; want a missing bundle", name, err)
		}
	}
}

func FuzzManifest(f *testing.F) {
	cache := f.TempDir()
	_, manifest := writeBundle(f, cache)
	valid, err := os.ReadFile(manifest)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(valid))
	f.Add(`{"version": "v1.37.3", "architecture": "arm64", "agent": {"sha256": "../../x"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		write(t, manifest, text)
		bundle, err := Find(cache, "v1.37.3", "arm64")
		if err != nil {
			return
		}
		for _, file := range []File{bundle.Agent, bundle.Node, bundle.Addons} {
			if filepath.Dir(file.Path) != filepath.Dir(manifest) {
				t.Errorf("%s is not in the bundle's folder", file.Path)
			}
		}
	})
}
