// SPDX-License-Identifier: Apache-2.0

package etcdfiles

import (
	"bytes"
	"errors"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
)

// Editor changes a database that no etcd uses.
type Editor struct{ tx *bolt.Tx }

// Edit makes all changes or none. It invalidates the checksum of a snapshot.
func Edit(path string, change func(Editor) error) error {
	return guarded(func() error {
		db, err := bolt.Open(path, 0o600, &bolt.Options{NoFreelistSync: true})
		if err != nil {
			return err
		}
		return errors.Join(db.Update(func(tx *bolt.Tx) error { return change(Editor{tx}) }), db.Close())
	})
}

// ClearAlarms removes the alarms, which would keep a restored cluster from writing although their members are gone.
func (e Editor) ClearAlarms() error {
	if e.tx.Bucket(schema.Alarm.Name()) == nil {
		return nil
	}
	return e.tx.DeleteBucket(schema.Alarm.Name())
}

// Has reports whether a key exists in the last revision.
func (e Editor) Has(key string) (found bool, err error) {
	err = e.eachRevision(func(_ []byte, entry *mvccpb.KeyValue) {
		if string(entry.Key) == key {
			found = entry.Version > 0 // a deletion has none
		}
	})
	return found, err
}

// Remove removes keys with their history.
func (e Editor) Remove(matches func(key string) bool) error {
	var revisions [][]byte
	err := e.eachRevision(func(revision []byte, entry *mvccpb.KeyValue) {
		if matches(string(entry.Key)) {
			revisions = append(revisions, bytes.Clone(revision))
		}
	})
	for _, revision := range revisions {
		err = errors.Join(err, e.tx.Bucket(schema.Key.Name()).Delete(revision))
	}
	return err
}

func (e Editor) eachRevision(visit func(revision []byte, entry *mvccpb.KeyValue)) error {
	return e.tx.Bucket(schema.Key.Name()).ForEach(func(revision, value []byte) error {
		entry := &mvccpb.KeyValue{}
		if err := proto.Unmarshal(value, entry); err != nil {
			return err
		}
		visit(revision, entry)
		return nil
	})
}
