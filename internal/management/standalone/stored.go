// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

const storedReadTimeout = 20 * time.Second

// StoredObjects returns the objects of custom resources, such as clusters.cluster.x-k8s.io, as JSON. It starts no process and changes
// no file. After a crash it errs on the side of too many: an object of the last moment may appear twice, or although it was deleted.
func (c Contents) StoredObjects(ctx context.Context, resources ...string) ([][]byte, error) {
	d := dataDir(c.Home)
	if err := d.checkNoUnfinishedRestore(); err != nil {
		return nil, err
	}
	var prefixes []string
	for _, resource := range resources {
		prefixes = append(prefixes, etcdPrefix(resource))
	}
	values, err := c.readValues(ctx, prefixes...)
	if err != nil || len(values) == 0 {
		return nil, err
	}
	configuration, err := d.readEncryption()
	if err != nil {
		return nil, err
	}
	keys, err := d.encryptionKeys(configuration)
	if err != nil {
		return nil, err
	}
	for i, value := range values {
		if box, encrypted := bytes.CutPrefix(value, []byte(secretboxPrefix)); encrypted {
			var ok bool
			if values[i], ok = decrypt(keys, box); !ok {
				return nil, &DamageError{Problem: "the objects are encrypted with another key than that in " + d.encryptionPath(), NextStep: d.restoreFileAdvice()}
			}
		}
	}
	return values, nil
}

// StoredID reads the ID of the management cluster from etcd, for directories whose settings lack it. It is empty if none has run.
func (c Contents) StoredID(ctx context.Context) (string, error) {
	values, err := c.readValues(ctx, etcdPrefix("namespaces")+"kube-system")
	for _, value := range values {
		var namespace corev1.Namespace
		if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, &namespace); err != nil {
			return "", fmt.Errorf("read namespace kube-system: %w", err)
		}
		if namespace.Name == "kube-system" {
			return string(namespace.UID), nil
		}
	}
	return "", err
}

func (c Contents) readValues(ctx context.Context, prefixes ...string) ([][]byte, error) {
	switch d := dataDir(c.Home); {
	case c.Running:
		values, err := d.readRunningEtcd(ctx, prefixes)
		if err != nil {
			return nil, fmt.Errorf("read from etcd: %w: try again after: %s", err, d.command("down"))
		}
		return values, nil
	case d.hasData():
		return d.readStoppedEtcd(prefixes)
	}
	return nil, nil
}

func (d dataDir) readRunningEtcd(ctx context.Context, prefixes []string) (values [][]byte, err error) {
	var state runState
	_ = readJSON(d.statePath(), &state) // either file may have the port
	recorded, _ := d.readSettings()
	etcd, err := newEtcdClient(d, cmp.Or(state.Settings.EtcdPort, recorded.EtcdPort))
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

func (d dataDir) readStoppedEtcd(prefixes []string) ([][]byte, error) {
	versions := map[string][][]byte{}
	add := func(key, value []byte) {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return bytes.HasPrefix(key, []byte(prefix)) }) {
			versions[string(key)] = append(versions[string(key)], value)
		}
	}
	err := d.readDatabase(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, encoded []byte) error {
			var pair mvccpb.KeyValue
			err := proto.Unmarshal(encoded, &pair)
			delete(versions, string(pair.Key))
			if !mvcc.IsTombstone(revision) {
				add(pair.Key, pair.Value)
			}
			return err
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
