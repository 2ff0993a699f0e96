// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func secret(name, value string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Secret", "data": map[string]any{"value": value},
		"metadata": map[string]any{"namespace": "default", "name": name, "generation": int64(1<<53 + 1)},
	}}
}

func moveOf(objects ...*unstructured.Unstructured) Move {
	return Move{Created: taken, Slipway: "v1", ManagementClusterID: "5e1f", Objects: objects}
}

func createMove(t *testing.T, recipients Recipients, move Move) (path string, content []byte) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "move.age")
	if err := CreateMove(path, recipients, move); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return path, content
}

func TestMoveIsPrivateAndNeverOverwritten(t *testing.T) {
	recipients, key := newKey(t)
	want := moveOf(secret("b", "<\x00\u2028>"), secret("a", ""))
	path, _ := createMove(t, recipients, want)
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("%v, %v; want mode 0600", info, err)
	}
	for _, err := range []error{CheckNewMove(path), CreateMove(path, recipients, moveOf(secret("c", "")))} {
		if err == nil || !strings.Contains(err.Error(), "already exists") {
			t.Errorf("existing file: %v", err)
		}
	}
	got, err := ReadMove(path, key)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

func TestRefusedMoveLeavesNoFile(t *testing.T) {
	recipients, _ := newKey(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "move.age")
	if err := CheckNewMove(path); err != nil {
		t.Error(err)
	}
	if err := CheckNewMove(filepath.Join(dir, "missing", "move.age")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing folder: %v", err)
	}
	for name, test := range map[string]struct {
		move Move
		want error
	}{
		"large object":     {moveOf(secret("a", strings.Repeat("x", maxFileBytes))), errMoveTooLarge},
		"too many objects": {moveOf(slices.Repeat([]*unstructured.Unstructured{secret("a", "")}, maxMoveObjects+1)...), errMoveTooLarge},
		"unreadable":       {moveOf(secret("", "")), moveFile.damaged},
	} {
		if err := CreateMove(path, recipients, test.move); !errors.Is(err, test.want) {
			t.Errorf("%s: %v; want %v", name, err, test.want)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("the folder has %v (%v)", entries, err)
	}
}

func TestDamagedMoveHasNoObjects(t *testing.T) {
	recipients, key := newKey(t)
	_, whole := createMove(t, recipients, moveOf(secret("a", "1"), secret("b", "2")))
	refused := func(change string, content []byte) {
		if got, err := readMove(bytes.NewReader(content), key); err == nil || len(got.Objects) > 0 {
			t.Errorf("%s: %d objects, %v", change, len(got.Objects), err)
		}
	}
	for at := range whole {
		changed := bytes.Clone(whole)
		changed[at] ^= 1
		refused(fmt.Sprint("changed at ", at), changed)
		refused(fmt.Sprint("truncated at ", at), whole[:at])
	}
	refused("extended", append(bytes.Clone(whole), 0))
}

func TestMovesAndBackupsAreNotConfused(t *testing.T) {
	recipients, key := newKey(t)
	path, content := createMove(t, recipients, moveOf(secret("a", "")))
	if _, err := Read(bytes.NewReader(content), key, nil); !errors.Is(err, ErrMoveNotBackup) {
		t.Errorf("restore of a move: %v", err)
	}
	if _, err := ReadMove(create(t, recipients, withSum(nil)), key); !errors.Is(err, errBackupNotMove) {
		t.Errorf("import of a backup: %v", err)
	}
	if _, err := ReadMove(t.TempDir(), key); !errors.Is(err, moveFile.foreign) {
		t.Errorf("import of a folder: %v", err)
	}
	_, other := newKey(t)
	if _, err := ReadMove(path, other); !errors.Is(err, moveFile.wrongKey) {
		t.Errorf("other key: %v", err)
	}
}

const objectText = `{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}`

func listing(objects, size int) entry {
	return entry{moveManifestName, fmt.Sprintf(`{"format":1,"objects":%d,"bytes":%d}`, objects, size)}
}

func TestUntrustedMoves(t *testing.T) {
	size, first, second := len(objectText), entry{objectEntryName(0), objectText}, entry{objectEntryName(1), objectText}
	const withoutKind = `{"data":"password"}`
	for name, test := range map[string]struct {
		entries []entry
		want    string
	}{
		"valid":            {[]entry{listing(2, 2*size), first, second}, "<nil>"},
		"newer":            {[]entry{{moveManifestName, `{"objects":"other","format":2,"slipway":"v9"}`}}, `newer slipway wrote the file ("v9"`},
		"no manifest":      {[]entry{first}, "not the file of a move"},
		"too many objects": {[]entry{listing(maxMoveObjects+1, size), first}, "a file has at most"},
		"too many bytes":   {[]entry{listing(1, maxMoveBytes+1), first}, "a file has at most"},
		"larger object":    {[]entry{listing(1, size-1), first}, "expected objects/000000.json of at most"},
		"smaller object":   {[]entry{listing(1, size+1), first}, "do not match the manifest"},
		"missing object":   {[]entry{listing(2, 2*size), first}, "objects/000001.json is missing"},
		"unlisted object":  {[]entry{listing(1, size), first, second}, "do not match the manifest"},
		"wrong order":      {[]entry{listing(2, 2*size), second, first}, "expected objects/000000.json"},
		"no kind":          {[]entry{listing(1, len(withoutKind)), {first.name, withoutKind}}, "is not an object"},
	} {
		_, err := readMoveArchive(bytes.NewReader(packed(t, test.entries...)))
		if got := fmt.Sprint(err); !strings.Contains(got, test.want) || strings.Contains(got, "password") {
			t.Errorf("%s: %s; want %s", name, got, test.want)
		}
	}
}

func FuzzMoveArchive(f *testing.F) {
	f.Add(packed(f, listing(1, len(objectText)), entry{objectEntryName(0), objectText}))
	f.Add([]byte(objectText))
	f.Add([]byte(listing(1, len(objectText)).content))
	f.Fuzz(func(t *testing.T, content []byte) {
		// Fuzz the whole archive, and each entry of a valid one.
		for _, archive := range [][]byte{
			content,
			packed(t, entry{moveManifestName, string(content)}, entry{objectEntryName(0), objectText}),
			packed(t, listing(1, len(content)), entry{objectEntryName(0), string(content)}),
		} {
			move, _ := readMoveArchive(bytes.NewReader(archive))
			for _, object := range move.Objects {
				// DeepCopy panics on values that unstructured objects must not have.
				if copied := object.DeepCopy(); copied.GetKind() == "" || copied.GetName() == "" {
					t.Errorf("incomplete object: %v", copied)
				}
			}
		}
	})
}
