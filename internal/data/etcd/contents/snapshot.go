// SPDX-License-Identifier: Apache-2.0

// Package contents reads the Kubernetes objects in an etcd snapshot, without a server (docs/adr/0118-extracts.md).
package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// Snapshot is an open snapshot. It is safe for concurrent use.
type Snapshot struct {
	snapshots.Info

	file    *os.File
	reader  *etcdfiles.Reader
	ciphers Ciphers
}

// Open copies a snapshot from its store into a file without a name, which disappears with the process. Secrets stay in it as etcd had them.
func Open(ctx context.Context, from *store.Store, cluster types.NamespacedName, info snapshots.Info, keys []age.Identity, ciphers Ciphers) (*Snapshot, error) {
	const advice = "set TMPDIR to a writable folder with room for the database"
	folder := platform.LargeTempDir()
	if free, _, err := platform.DiskSpace(folder); err == nil && free < uint64(info.Size) {
		return nil, fmt.Errorf("snapshot %s has %d MiB, and %s has only %d MiB free; %s", info.Name, info.Size>>20, folder, free>>20, advice)
	}
	file, err := os.CreateTemp(folder, "slipway-extract-")
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, advice)
	}
	s := &Snapshot{Info: info, file: file, ciphers: ciphers}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(fmt.Errorf("this system cannot keep a file without a name: %w; run the command on Linux", err), file.Close(), os.Remove(file.Name()))
	}
	if err = from.Read(ctx, cluster, info.Name, file, keys...); err == nil {
		s.reader, err = etcdfiles.OpenReader(fmt.Sprintf("/dev/fd/%d", file.Fd()))
	}
	if errors.Is(err, etcdfiles.ErrDamaged) {
		err = fmt.Errorf("snapshot %s: %w; use another snapshot of slipway snapshot list", info.Name, err)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return s, nil
}

// Close frees the copy.
func (s *Snapshot) Close() { _, _ = s.reader.Close(), s.file.Close() }

// Key is the place of an object in etcd.
type Key struct {
	// Resource is a plural, which has the group only for custom resources and a few others.
	Resource, Namespace, Name string
}

// storedAs has the resources that Kubernetes stores under an older name.
var storedAs = map[string]string{
	"minions": "nodes", "controllers": "replicationcontrollers", "ingress": "ingresses", "services/specs": "services", "services/endpoints": "endpoints",
}

// parseKey reads /PREFIX/[GROUP/]RESOURCE/[NAMESPACE/]NAME. Only a group has dots.
func parseKey(text string) (key Key, isObject bool) {
	parts := strings.Split(text, "/")
	if len(parts) < 4 || parts[0] != "" {
		return key, false
	}
	key.Resource, parts = parts[2], parts[3:]
	if strings.Contains(key.Resource, ".") {
		key.Resource, parts = parts[0]+"."+key.Resource, parts[1:]
	} else if key.Resource == "services" {
		key.Resource, parts = "services/"+parts[0], parts[1:]
	}
	key.Resource = cmp.Or(storedAs[key.Resource], key.Resource)
	switch len(parts) {
	case 1:
		key.Name = parts[0]
	case 2:
		key.Namespace, key.Name = parts[0], parts[1]
	}
	return key, key.Name != ""
}

// Entry is an object that has not been read.
type Entry struct {
	Key
	version etcdfiles.Version
}

// Each visits the wanted entries in no particular order.
func (s *Snapshot) Each(ctx context.Context, wanted func(Key) bool, visit func(Entry) error) error {
	return s.reader.Latest(func(text string) bool {
		key, isObject := parseKey(text)
		return isObject && wanted(key)
	}, func(version etcdfiles.Version) error {
		key, _ := parseKey(version.Key)
		return cmp.Or(ctx.Err(), visit(Entry{key, version}))
	})
}

// Object decrypts and decodes an entry.
func (s *Snapshot) Object(ctx context.Context, entry Entry) (*unstructured.Unstructured, error) {
	stored, err := s.reader.Value(entry.version)
	if err == nil {
		stored, err = s.ciphers.decrypt(ctx, entry.version.Key, stored)
	}
	if err != nil {
		return nil, err
	}
	return decode(stored)
}
