// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/test/buildtest"
)

func TestContentHashDistinguishesInputs(t *testing.T) {
	seen := map[string]string{}
	for name, fill := range map[string]func(Hash){
		"one value":    func(h Hash) { h.Add("a", "b c") },
		"two values":   func(h Hash) { h.Add("a", "b", "c") },
		"two adds":     func(h Hash) { h.Add("a", "b"); h.Add("c") },
		"quotes":       func(h Hash) { h.Add("a", `b" "c`) },
		"new line":     func(h Hash) { h.Add("a", "b\nc") },
		"other name":   func(h Hash) { h.Add("b", "b c") },
		"nothing":      func(Hash) {},
		"empty values": func(h Hash) { h.Add("a", "", "") },
	} {
		h := NewHash("test")
		fill(h)
		if other, ok := seen[h.Sum()]; ok {
			t.Errorf("%q and %q have the same hash", name, other)
		}
		seen[h.Sum()] = name
	}
	if NewHash("a").Sum() == NewHash("b").Sum() {
		t.Error("different kinds have the same hash")
	}
}

func TestAddSources(t *testing.T) {
	sum := func(dir string) string {
		h := NewHash("test")
		if err := h.AddSources(dir); err != nil {
			t.Fatal(err)
		}
		return h.Sum()
	}
	// The same module in two checkouts.
	first := filepath.Join(buildtest.WriteTree(t, map[string]string{"m/go.mod": "x", "m/a/main.go": "y"}), "m")
	second := filepath.Join(buildtest.WriteTree(t, map[string]string{"m/go.mod": "x", "m/a/main.go": "y"}), "m")
	if sum(first) != sum(second) {
		t.Error("the hash depends on the location of the checkout")
	}
	before := sum(first)
	write := func(path, content string) {
		if err := os.WriteFile(filepath.Join(first, path), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("a/main_test.go", "test")
	if sum(first) != before {
		t.Error("the hash depends on tests")
	}
	write("go.mod", "x2")
	if changed := sum(first); changed == before {
		t.Error("the hash does not depend on the content of files")
	}
	write("go.mod", "x")
	write("b.go", "")
	if sum(first) == before {
		t.Error("the hash does not depend on new files")
	}
	if err := NewHash("test").AddSources(filepath.Join(first, "missing")); err == nil {
		t.Error("no error for a missing directory")
	}
}
