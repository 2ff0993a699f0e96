// SPDX-License-Identifier: Apache-2.0

package etcdfiles

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"sync"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
)

// Each page that bbolt has read counts as memory of the process until the file is closed. So a Reader opens it again after mappedLimit.
const (
	mappedLimit = 32 << 20
	// mappedAround is what Linux maps beside a page that is read.
	mappedAround = 64 << 10
)

// Reader reads the keys of a database that no etcd uses. Its memory does not grow with the values. It is safe for concurrent use.
type Reader struct {
	path string

	mu     sync.Mutex
	db     *bolt.DB
	mapped int
}

// Version is one value of a key.
type Version struct {
	Key      string
	revision string
}

// OpenReader checks all pages of the file first.
func OpenReader(path string) (*Reader, error) {
	if err := checkFile(path); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return &Reader{path: path}, nil
}

// Close releases the file.
func (r *Reader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unmap()
}

func (r *Reader) unmap() error {
	db := r.db
	if db == nil {
		return nil
	}
	r.db, r.mapped = nil, 0
	return db.Close()
}

func (r *Reader) view(read func(revisions *bolt.Bucket) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return guarded(func() (err error) {
		if r.mapped >= mappedLimit {
			err = r.unmap()
		}
		if err == nil && r.db == nil {
			r.db, err = bolt.Open(r.path, 0o600, &bolt.Options{ReadOnly: true})
		}
		if err != nil {
			return err
		}
		return r.db.View(func(tx *bolt.Tx) error { return read(tx.Bucket(schema.Key.Name())) })
	})
}

func (r *Reader) decode(encoded []byte) (*mvccpb.KeyValue, error) {
	r.mapped += len(encoded) + mappedAround
	pair := &mvccpb.KeyValue{}
	if err := proto.Unmarshal(encoded, pair); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return pair, nil
}

// Latest visits the last version of each wanted key that is not deleted. visit may call Value.
func (r *Reader) Latest(wanted func(key string) bool, visit func(Version) error) error {
	// The walk goes back in time, so the first version of a key is its last one. A hash takes a fifth of a key's memory.
	seen := map[[16]byte]struct{}{}
	var next []byte
	for first := true; first || next != nil; first = false {
		var found []Version
		err := r.view(func(revisions *bolt.Bucket) error {
			cursor := revisions.Cursor()
			revision, encoded := cursor.Last()
			if !first {
				revision, encoded = cursor.Seek(next)
			}
			for ; revision != nil && r.mapped < mappedLimit; revision, encoded = cursor.Prev() {
				pair, err := r.decode(encoded)
				if err != nil {
					return err
				}
				if !wanted(string(pair.Key)) {
					continue
				}
				sum := sha256.Sum256(pair.Key)
				if _, older := seen[[16]byte(sum[:])]; !older && !mvcc.IsTombstone(revision) {
					found = append(found, Version{Key: string(pair.Key), revision: string(revision)})
				}
				seen[[16]byte(sum[:])] = struct{}{}
			}
			next = bytes.Clone(revision)
			return nil
		})
		for i := 0; err == nil && i < len(found); i++ {
			err = visit(found[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Value returns a value as it is stored.
func (r *Reader) Value(version Version) (value []byte, err error) {
	err = r.view(func(revisions *bolt.Bucket) error {
		pair, err := r.decode(revisions.Get([]byte(version.revision)))
		value = pair.GetValue()
		return err
	})
	return value, err
}
