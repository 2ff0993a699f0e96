// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// Prefix returns the prefix of the etcd keys of a resource.
func Prefix(resource string) string {
	name, group, _ := strings.Cut(resource, ".")
	return path.Join("/registry", group, name) + "/"
}

const storedReadTimeout = 20 * time.Second

func ReadRunning(ctx context.Context, d datadir.Dir, prefixes []string) (values [][]byte, err error) {
	var state datadir.RunState
	_ = datadir.ReadJSON(d.StatePath(), &state) // either file may have the port
	recorded, _ := d.ReadSettings()
	etcd, err := NewClient(d, cmp.Or(state.Settings.EtcdPort, recorded.EtcdPort))
	if err != nil {
		return nil, err
	}
	defer func() { _ = etcd.Close() }()
	ctx, cancel := context.WithTimeout(ctx, storedReadTimeout)
	defer cancel()
	for _, prefix := range prefixes {
		found, err := etcd.Get(ctx, prefix, clientv3.WithPrefix())
		if err != nil {
			return nil, err
		}
		for _, pair := range found.Kvs {
			values = append(values, pair.Value)
		}
	}
	return values, nil
}

func ReadStopped(d datadir.Dir, prefixes []string) ([][]byte, error) {
	versions := map[string][][]byte{}
	add := func(key, value []byte) {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return bytes.HasPrefix(key, []byte(prefix)) }) {
			versions[string(key)] = append(versions[string(key)], value)
		}
	}
	err := readDatabase(d, func(tx *bbolt.Tx) error {
		return eachRevision(tx, func(key, value []byte, deleted bool) {
			delete(versions, string(key))
			if !deleted {
				add(key, value)
			}
		})
	}, func(encoded []byte) error {
		// kube-apiserver writes in transactions. The log does not record whether they succeeded, so they replace nothing.
		var request etcdserverpb.InternalRaftRequest
		err := proto.Unmarshal(encoded, &request)
		for _, operation := range request.GetTxn().GetSuccess() {
			add(operation.GetRequestPut().GetKey(), operation.GetRequestPut().GetValue())
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return slices.Concat(slices.Collect(maps.Values(versions))...), nil
}

// eachRevision visits the writes in a database, the oldest first.
func eachRevision(tx *bbolt.Tx, visit func(key, value []byte, deleted bool)) error {
	return tx.Bucket([]byte("key")).ForEach(func(revision, encoded []byte) error {
		var pair mvccpb.KeyValue
		err := proto.Unmarshal(encoded, &pair)
		visit(pair.Key, pair.Value, mvcc.IsTombstone(revision))
		return err
	})
}
