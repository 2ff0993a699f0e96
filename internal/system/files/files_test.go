// SPDX-License-Identifier: Apache-2.0

package files

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReplaceJSONKeepsUnknownFields(t *testing.T) {
	type known struct {
		Port int    `json:"port"`
		Name string `json:"name,omitempty"`
	}
	path := filepath.Join(t.TempDir(), "settings.json")
	old := `{"port": 1, "name": "a", "big": 18446744073709551615, "off": false, "later": {"x": [1]}}`
	if err := os.WriteFile(path, []byte(old), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := ReplaceJSON(path, known{Port: 2}); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]json.RawMessage
	if err := json.Unmarshal(content, &got); err != nil {
		t.Fatal(err)
	}
	var words []string
	for _, name := range []string{"port", "name", "big", "off"} {
		words = append(words, name+"="+string(got[name]))
	}
	// Known fields can become empty. Unknown fields keep every value, including false.
	if diff := cmp.Diff([]string{"port=2", "name=", "big=18446744073709551615", "off=false"}, words); diff != "" {
		t.Error(diff)
	}
	if len(got["later"]) == 0 {
		t.Error("unknown object was dropped")
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

func TestReplaceJSONKeepsInvalidFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "settings.json")
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := ReplaceJSON(path, struct{}{}); err == nil {
		t.Error("invalid file was replaced")
	}
	if content, _ := os.ReadFile(path); string(content) != "{" {
		t.Errorf("now %q", content)
	}
}

func TestFailedReplaceLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	if err := Replace(filepath.Join(dir, "missing", "x"), nil, 0o600); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing directory: %v", err)
	}
	// A directory in the way makes the rename fail, after the temporary file was written.
	if err := os.MkdirAll(filepath.Join(dir, "x", "y"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Replace(filepath.Join(dir, "x"), []byte("1"), 0o600); err == nil {
		t.Error("directory was replaced")
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("remaining files: %v", entries)
	}
}
