// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-project/slipway/internal/system/etcdfiles"
	"go.etcd.io/bbolt"
)

const minPageSize, pageHeader = 1024, 16

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newDatabase has the revisions 1 to keys, and a bucket that fits into its value.
func newDatabase(t testing.TB, keys, valueSize int) []byte {
	db, err := bbolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bbolt.Options{NoSync: true, NoFreelistSync: true, PageSize: minPageSize})
	must(t, err)
	defer db.Close()
	must(t, db.Update(func(tx *bbolt.Tx) error {
		for name, count := range map[string]int{"key": keys, "meta": 1} {
			bucket, err := tx.CreateBucket([]byte(name))
			must(t, err)
			for i := range count {
				key := append(binary.BigEndian.AppendUint64(nil, uint64(i+1)), "_00000000"...)
				must(t, bucket.Put(key, append([]byte("password"), make([]byte, valueSize)...)))
			}
		}
		return nil
	}))
	var content bytes.Buffer
	must(t, db.View(func(tx *bbolt.Tx) error { _, err := tx.WriteTo(&content); return err }))
	return content.Bytes()
}

func withChecksum(database []byte) []byte {
	sum := sha256.Sum256(database)
	return slices.Concat(database, sum[:])
}

func check(snapshot []byte) (int64, error) {
	return etcdfiles.CheckSnapshot(bytes.NewReader(snapshot), int64(len(snapshot)))
}

func TestRevisionIsRead(t *testing.T) {
	for keys, valueSize := range map[int]int{1: 0, 5000: 10, 20: 9000} {
		if revision, err := check(withChecksum(newDatabase(t, keys, valueSize))); err != nil || revision != int64(keys) {
			t.Errorf("%d keys: revision %d, %v", keys, revision, err)
		}
	}
}

// The checksum is right in these cases, as if the member's disk had lost a page.
func TestLostPagesAreFound(t *testing.T) {
	database := newDatabase(t, 300, 10)
	const firstUsed = 4 // after the pages of the empty database
	for page := firstUsed; page < len(database)/minPageSize; page++ {
		for _, from := range []int{0, pageHeader} {
			damaged := slices.Clone(database)
			clear(damaged[page*minPageSize+from : (page+1)*minPageSize])
			if _, err := check(withChecksum(damaged)); err == nil {
				t.Errorf("page %d is empty from byte %d, without an error", page, from)
			}
		}
	}
}

func FuzzDatabase(f *testing.F) {
	f.Add(newDatabase(f, 1, 0))
	f.Add(newDatabase(f, 40, 0))
	f.Fuzz(func(t *testing.T, content []byte) {
		if revision, err := check(withChecksum(content)); err == nil && revision <= 0 {
			t.Errorf("revision %d is accepted", revision)
		}
	})
}
