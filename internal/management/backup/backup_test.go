// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"
)

var taken = time.Date(2026, 12, 1, 2, 3, 4, 0, time.UTC)

func newKey(t testing.TB) (Recipients, Key) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "slipway.key")
	recipient, err := CreateKey(path, taken)
	if err != nil {
		t.Fatal(err)
	}
	return parsed(t, recipient), readKeyFile(t, path)
}

func parsed(t testing.TB, recipients ...string) Recipients {
	t.Helper()
	found, err := ParseRecipients(recipients)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func readKeyFile(t testing.TB, path string) Key {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	key, err := ReadKey(file)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// withSum appends the checksum, as etcd does.
func withSum(content []byte) []byte {
	sum := sha256.Sum256(content)
	return append(bytes.Clone(content), sum[:]...)
}

func contents(snapshot []byte) Contents {
	return Contents{
		Manifest: Manifest{Created: taken, Slipway: "v1", ManagementClusterID: "5e1f"},
		Files:    map[string][]byte{"settings.json": []byte("{}"), "pki/ca.key": []byte("secret key"), "empty": {}},
		Snapshot: bytes.NewReader(snapshot),
	}
}

func create(t testing.TB, recipients Recipients, snapshot []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "one.age")
	size, err := Create(path, recipients, contents(snapshot), nil)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Size() != size || info.Mode() != 0o600 {
		t.Fatalf("%v, %v; want mode 0600 and %d bytes", info, err, size)
	}
	return path
}

func TestCreateAndRead(t *testing.T) {
	recipients, key := newKey(t)
	random := rand.NewChaCha8([32]byte{1})
	for _, size := range []int{0, 1, 31, 32, 33, partBytes - 32, partBytes, partBytes + 5, 2*partBytes - 31} {
		snapshot := make([]byte, size)
		_, _ = random.Read(snapshot)
		snapshot = withSum(snapshot)
		file, err := os.Open(create(t, recipients, snapshot))
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		var got bytes.Buffer
		found, err := Read(file, key, func(from io.Reader) error { _, err := io.Copy(&got, from); return err })
		if err != nil {
			t.Fatalf("snapshot of %d bytes: %v", size, err)
		}
		if !bytes.Equal(got.Bytes(), snapshot) || found.SnapshotSize != int64(len(snapshot)) {
			t.Errorf("snapshot of %d bytes: read %d bytes", len(snapshot), got.Len())
		}
		if diff := cmp.Diff(contents(nil).Files, found.Files); diff != "" {
			t.Errorf("files:\n%s", diff)
		}
		if found.Manifest.ManagementClusterID != "5e1f" || !found.Manifest.Created.Equal(taken) || found.Manifest.Format != Format {
			t.Errorf("manifest: %+v", found.Manifest)
		}
	}
}

// TestDamage truncates a backup at every byte and flips random bits.
func TestDamage(t *testing.T) {
	recipients, key := newKey(t)
	whole, err := os.ReadFile(create(t, recipients, withSum([]byte("objects"))))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Read(bytes.NewReader(whole), key, nil); err != nil {
		t.Fatal(err)
	}
	refused := func(what string, at int, content []byte) {
		t.Helper()
		_, err := Read(bytes.NewReader(content), key, nil)
		if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNotBackup) && !errors.Is(err, ErrWrongKey) {
			t.Errorf("%s at %d of %d: %v", what, at, len(whole), err)
		}
		// Damage in the age header may also look like a wrong key.
		if at > 300 && !errors.Is(err, ErrDamaged) {
			t.Errorf("%s at %d of %d is not reported as damage: %v", what, at, len(whole), err)
		}
	}
	for at := range whole {
		refused("cut", at, whole[:at])
	}
	refused("extra byte", len(whole), append(bytes.Clone(whole), 0))
	random := rand.New(rand.NewPCG(13, 0))
	for range 1000 {
		at := random.IntN(len(whole))
		flipped := bytes.Clone(whole)
		flipped[at] ^= 1 << random.IntN(8)
		refused("flipped bit", at, flipped)
	}
}

func TestDamageInLargeBackup(t *testing.T) {
	recipients, key := newKey(t)
	snapshot := make([]byte, 3*partBytes)
	_, _ = rand.NewChaCha8([32]byte{2}).Read(snapshot)
	whole, err := os.ReadFile(create(t, recipients, withSum(snapshot)))
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(14, 0))
	const block = 64<<10 + 16 // encrypted block
	for range 12 {
		at := random.IntN(len(whole)/block) * block
		for _, cut := range []int{at, at + random.IntN(block)} {
			if _, err := Read(bytes.NewReader(whole[:cut]), key, nil); err == nil {
				t.Errorf("backup truncated at %d of %d is accepted", cut, len(whole))
			}
		}
		flipped := bytes.Clone(whole)
		flipped[at+400] ^= 1 << random.IntN(8)
		if _, err := Read(bytes.NewReader(flipped), key, nil); !errors.Is(err, ErrDamaged) {
			t.Errorf("flipped bit at %d: %v", at+400, err)
		}
	}
}

func TestReadRejectsWrongFilesAndKeys(t *testing.T) {
	recipients, key := newKey(t)
	_, other := newKey(t)
	whole, err := os.ReadFile(create(t, recipients, withSum(nil)))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Read(bytes.NewReader(whole), other, nil); !errors.Is(err, ErrWrongKey) {
		t.Errorf("wrong key: %v", err)
	}
	if _, err := Read(bytes.NewReader(whole), append(other, key...), nil); err != nil {
		t.Errorf("right key after a wrong one: %v", err)
	}
	for _, text := range []string{"", "x", "apiVersion: v1\nkind: Config\n", ageHeader} {
		if _, err := Read(strings.NewReader(text), key, nil); err == nil {
			t.Errorf("%q is accepted as a backup", text)
		}
	}
	if _, err := Read(bytes.NewReader(sealed(t, recipients, []byte("a letter"))), key, nil); !errors.Is(err, ErrNotBackup) {
		t.Errorf("other age file: %v", err)
	}
}

func sealed(t testing.TB, recipients Recipients, content []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	to, err := age.Encrypt(&out, recipients...)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := to.Write(content); err != nil {
		t.Fatal(err)
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// entry is a file in a tar archive.
type entry struct{ name, content string }

func packed(t testing.TB, entries ...entry) []byte {
	t.Helper()
	var out bytes.Buffer
	zip := gzip.NewWriter(&out)
	archive := tar.NewWriter(zip)
	for _, e := range entries {
		if err := archive.WriteHeader(&tar.Header{Name: e.name, Size: int64(len(e.content)), Mode: 0o600}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(archive, e.content); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(archive.Close(), zip.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// TestUntrustedArchives reads archives that another program created with the public key.
func TestUntrustedArchives(t *testing.T) {
	manifest := func(m Manifest) entry {
		text, err := json.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		return entry{manifestName, string(text)}
	}
	snapshot := entry{partName(0), string(withSum([]byte("x")))}
	listed := func(path string) entry { return manifest(Manifest{Format: 1, Files: []File{{Path: path}}}) }
	for name, test := range map[string]struct {
		archive []byte
		want    error
	}{
		"newer":                           {packed(t, entry{manifestName, `{"format":2,"slipway":"v9","files":"other"}`}), ErrNewer},
		"no manifest":                     {packed(t, snapshot), ErrNotBackup},
		"no snapshot":                     {packed(t, manifest(Manifest{Format: 1})), ErrDamaged},
		"snapshot without checksum":       {packed(t, manifest(Manifest{Format: 1}), entry{partName(0), strings.Repeat("x", 99)}), ErrDamaged},
		"wrong order of parts":            {packed(t, manifest(Manifest{Format: 1}), entry{partName(1), snapshot.content}), ErrDamaged},
		"path outside the data directory": {packed(t, listed("../evil"), entry{"files/../evil", ""}, snapshot), ErrDamaged},
		"absolute path":                   {packed(t, listed("/etc/x"), entry{"files//etc/x", ""}, snapshot), ErrDamaged},
		"hidden file":                     {packed(t, listed("pki/.x"), entry{"files/pki/.x", ""}, snapshot), ErrDamaged},
		"wrong file":                      {packed(t, listed("pki/a"), entry{"files/pki/b", ""}, snapshot), ErrDamaged},
		"wrong checksum":                  {packed(t, listed("pki/a"), entry{"files/pki/a", ""}, snapshot), ErrDamaged},
		"unlisted file":                   {packed(t, manifest(Manifest{Format: 1}), entry{"files/pki/b", ""}, snapshot), ErrDamaged},
	} {
		if _, err := readArchive(bytes.NewReader(test.archive), io.Discard); !errors.Is(err, test.want) {
			t.Errorf("%s: %v; want %v", name, err, test.want)
		}
	}
}

func FuzzArchive(f *testing.F) {
	var whole bytes.Buffer
	zip := gzip.NewWriter(&whole)
	archive := tar.NewWriter(zip)
	if err := errors.Join(writeArchive(archive, contents(withSum([]byte("x")))), archive.Close(), zip.Close()); err != nil {
		f.Fatal(err)
	}
	f.Add(whole.Bytes())
	f.Add(packed(f, entry{manifestName, `{"format":1,"files":[{"path":"a/../../b","size":-1}]}`}))
	f.Fuzz(func(t *testing.T, content []byte) {
		// Fuzz the whole archive, and the content of a valid archive, which passes the checksums.
		_, _ = readArchive(bytes.NewReader(content), io.Discard)
		found, err := readArchive(bytes.NewReader(packed(t, entry{manifestName, string(content)}, entry{filesFolder + "a", ""}, entry{partName(0), string(withSum(content))})), io.Discard)
		if err != nil {
			return
		}
		for path := range found.Files {
			if !filepath.IsLocal(path) {
				t.Errorf("path %q is outside the data directory", path)
			}
		}
	})
}

func TestFailedCreateLeavesNoFile(t *testing.T) {
	recipients, _ := newKey(t)
	folder := t.TempDir()
	path := filepath.Join(folder, "one.age")
	broken := contents(nil)
	broken.Snapshot = io.MultiReader(strings.NewReader("begin"), failing{})
	if _, err := Create(path, recipients, broken, nil); !errors.Is(err, errBroken) {
		t.Errorf("interrupted snapshot: %v", err)
	}
	if _, err := Create(path, recipients, contents([]byte("snapshot without a checksum at its end")), nil); !errors.Is(err, ErrDamaged) {
		t.Errorf("snapshot without checksum: %v", err)
	}
	problem := errors.New("damaged page")
	for _, check := range []func(io.Reader) error{
		func(io.Reader) error { return problem },
		func(from io.Reader) error { _, _ = io.Copy(io.Discard, from); return problem },
	} {
		if _, err := Create(path, recipients, contents(withSum([]byte("x"))), check); !errors.Is(err, problem) {
			t.Errorf("failed check: %v", err)
		}
	}
	if entries, _ := os.ReadDir(folder); len(entries) != 0 {
		t.Errorf("remaining files: %v", entries)
	}
	if err := os.WriteFile(path, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Create(path, recipients, contents(withSum(nil)), nil); err == nil {
		t.Error("existing file was overwritten")
	}
	if err := renameNoReplace(create(t, recipients, withSum(nil)), path); err == nil {
		t.Error("file created in the meantime was overwritten")
	}
	if text, _ := os.ReadFile(path); string(text) != "mine" {
		t.Errorf("file contains %q", text)
	}
	if _, err := Create(filepath.Join(folder, "no", "one.age"), recipients, contents(withSum(nil)), nil); err == nil || !strings.Contains(err.Error(), "mount") {
		t.Errorf("missing folder: %v", err)
	}
}

var errBroken = errors.New("connection lost")

type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, errBroken }

func TestKeys(t *testing.T) {
	path := filepath.Join(t.TempDir(), "slipway.key")
	if _, err := CreateKey(path, taken); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("key file has mode %v, %v", info.Mode(), err)
	}
	if _, err := CreateKey(path, taken); err == nil {
		t.Error("existing key was overwritten")
	}
	if after, _ := os.ReadFile(path); !bytes.Equal(before, after) {
		t.Error("key has changed")
	}
	hybrid, err := age.GenerateHybridIdentity() // as age-keygen -pq does
	if err != nil {
		t.Fatal(err)
	}
	key, err := ReadKey(strings.NewReader("# a comment\n\n" + hybrid.String() + "\n"))
	if err != nil {
		t.Fatal(err)
	}
	whole, err := os.Open(create(t, parsed(t, hybrid.Recipient().String()), withSum(nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer whole.Close()
	if _, err := Read(whole, key, nil); err != nil {
		t.Errorf("post-quantum key: %v", err)
	}
	secret := strings.Split(strings.TrimSpace(string(before)), "\n")[3]
	for _, text := range []string{"", "age1xyz", secret, "ssh-ed25519 AAAA", "slipway.key"} {
		if _, err := ParseRecipients([]string{text}); err == nil {
			t.Errorf("%q is accepted as a public key", text)
		} else if strings.Contains(err.Error(), secret) {
			t.Errorf("error contains the secret: %v", err)
		}
	}
	for _, text := range []string{"", hybrid.Recipient().String(), secret[:40], ageHeader + "v1\n"} {
		if _, err := ReadKey(strings.NewReader(text)); err == nil {
			t.Errorf("%.60q is accepted as a key", text)
		} else if strings.Contains(err.Error(), secret[:40]) {
			t.Errorf("error contains the secret: %v", err)
		}
	}
}
