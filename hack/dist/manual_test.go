// SPDX-License-Identifier: Apache-2.0

package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
)

func TestManual(t *testing.T) {
	const (
		kept = "[a](../README.md#start) [b](adr) [c](../examples/a.yaml) [d](#here) [e](https://example.com/x) `f[T](x)`\n```\ng[T](x)\n```\n"
		blob = homepage + "/blob/0123/"
	)
	checkout := fstest.MapFS{
		"README.md":             {Data: []byte("[license](LICENSE) [guide](docs/guide.md)")},
		"docs/guide.md":         {Data: []byte(kept + "[`code`](../internal/a.go#L3) [folder](../internal)")},
		"docs/adr/1.md":         {},
		"examples/a.yaml":       {Data: []byte("# [a](b)")},
		"examples/a.kubeconfig": {},
		"internal/a.go":         {},
		"internal/README.md":    {},
		"LICENSE":               {},
	}
	tracked := slices.DeleteFunc(slices.Collect(maps.Keys(checkout)), func(name string) bool { return name == "examples/a.kubeconfig" })
	files, err := manual(checkout, tracked, "0123")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"README.md":       "[license](" + blob + "LICENSE) [guide](docs/guide.md)",
		"docs/guide.md":   kept + "[`code`](" + blob + "internal/a.go#L3) [folder](" + blob + "internal)",
		"docs/adr/1.md":   "",
		"examples/a.yaml": "# [a](b)",
	}
	if len(files) != len(want) {
		t.Errorf("the manual has the files %q", slices.Sorted(maps.Keys(files)))
	}
	deb, err := build{}.debianFiles(nil, files)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range want {
		if f, found := deb["usr/share/doc/slipway/"+name]; !found || string(f.content) != text {
			t.Errorf("%s in the .deb (found: %t):\n%s\nwant:\n%s", name, found, f.content, text)
		}
	}
}

func TestTrackedFiles(t *testing.T) {
	checkout := t.TempDir()
	for _, name := range []string{"über uns.md", "a.kubeconfig"} {
		if err := os.WriteFile(filepath.Join(checkout, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, arguments := range [][]string{{"init"}, {"add", "über uns.md"}} {
		if _, err := output(t.Context(), checkout, "git", arguments...); err != nil {
			t.Fatal(err)
		}
	}
	if files, err := trackedFiles(t.Context(), checkout); err != nil || !slices.Equal(files, []string{"über uns.md"}) {
		t.Errorf("tracked files: %q, %v", files, err)
	}
}
