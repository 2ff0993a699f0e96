// SPDX-License-Identifier: Apache-2.0

// Package homes creates and inspects data directories for the tests of standalone and its packages.
package homes

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.uber.org/zap"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

func WriteTemp(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "object.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func New(t *testing.T) datadir.Dir {
	t.Helper()
	home, err := datadir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if home, err = home.Create(); err != nil {
		t.Fatal(err)
	}
	return home
}

func Run(t *testing.T, name string, arguments ...string) {
	t.Helper()
	if output, err := exec.Command(name, arguments...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", name, arguments, err, output)
	}
}

// Content returns the content of all files below a directory.
func Content(t *testing.T, dir string) map[string]string {
	t.Helper()
	found := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		found[path] = entry.Type().String()
		if entry.Type().IsRegular() {
			text, err := os.ReadFile(path)
			found[path] = string(text)
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func Remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

// SmallSnapshot returns an etcd snapshot with a few keys.
func SmallSnapshot(t testing.TB) []byte {
	t.Helper()
	be := backend.NewDefaultBackend(zap.NewNop(), filepath.Join(t.TempDir(), "db"))
	store := mvcc.NewStore(zap.NewNop(), be, &lease.FakeLessor{}, mvcc.StoreConfig{})
	for i := range 20 {
		store.Put([]byte(fmt.Sprintf("/registry/%d", i)), []byte("object"), lease.NoLease)
	}
	store.Commit()
	var out bytes.Buffer
	taken := be.Snapshot()
	_, err := taken.WriteTo(&out)
	if err := errors.Join(err, taken.Close(), store.Close(), be.Close()); err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(out.Bytes())
	return append(out.Bytes(), sum[:]...)
}

func ReadKeyFile(t testing.TB, path string) backup.Key {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	key, err := backup.ReadKey(file)
	if err != nil {
		t.Fatal(err)
	}
	return key
}
