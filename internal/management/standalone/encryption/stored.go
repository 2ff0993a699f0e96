// SPDX-License-Identifier: Apache-2.0

package encryption

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/go-logr/logr"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/crypto/nacl/secretbox"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
)

// EncryptStoredObjects encrypts the objects that an older version stored without encryption. It runs
// once for each resource, before kube-apiserver starts. It writes to etcd itself, because an API server
// validates each update and refuses objects that older rules accepted.
//
// kube-apiserver reads both forms, so an interruption at any point only delays the rest until the next
// start. It skips the resources in done, and returns the ones to add there.
func EncryptStoredObjects(ctx context.Context, home datadir.Dir, etcd *localetcd.Client, done []string, log logr.Logger) ([]string, error) {
	var pending []string
	for _, resource := range Resources {
		if !slices.Contains(done, resource) {
			pending = append(pending, resource)
		}
	}
	if len(pending) == 0 {
		return nil, nil
	}
	configuration, err := Read(home)
	if err != nil {
		return nil, err
	}
	// etcd keeps the old revisions until the end, and the defragmentation writes a copy of the database.
	_, database, err := etcd.ReadStatus(ctx)
	if err != nil {
		return nil, err
	}
	if err := home.CheckFreeSpace(3*uint64(database.SizeBytes) + localetcd.LogReserve); err != nil {
		return nil, err
	}
	var finished []string
	total, encrypted := 0, 0
	for _, resource := range pending {
		key, err := EncryptingKey(home, configuration, resource)
		if err != nil {
			return nil, err
		}
		if key == nil {
			continue // the user configured another provider
		}
		found, changed, err := EncryptValues(ctx, etcd, localetcd.Prefix(resource), *key)
		if err != nil {
			// The rewritten objects need more space until their old revisions are removed.
			_, maintenanceErr := etcd.Maintain(ctx)
			return nil, errors.Join(fmt.Errorf("encrypt %s in etcd: %w", resource, err), maintenanceErr)
		}
		total, encrypted = total+found, encrypted+changed
		finished = append(finished, resource)
	}
	if total > 0 {
		// Also after an interrupted run, which encrypted the objects but left their old revisions.
		if err := removeOldRevisions(ctx, home, etcd); err != nil {
			return nil, err
		}
	}
	if encrypted > 0 {
		log.Info("encrypted objects that an older slipway stored without encryption", "objects", encrypted)
	}
	return finished, nil
}

// EncryptingKey returns the key that encrypts new objects of a resource, or nil if they are stored
// without encryption or by another provider.
func EncryptingKey(d datadir.Dir, configuration encryptionConfiguration, resource string) (*secretboxKey, error) {
	for _, pattern := range resourcePatterns(resource) {
		for _, group := range configuration.Resources {
			if !slices.Contains(group.Resources, pattern) || len(group.Providers) == 0 {
				continue
			}
			keys, err := secretboxKeys(d, group.Providers[0])
			if err != nil || len(keys) == 0 {
				return nil, err
			}
			return &keys[0], nil
		}
	}
	return nil, nil
}

const (
	// encryptionBatch is below etcd's limit of 128 operations in a transaction.
	encryptionBatch = 50
	// encryptionBatchBytes is below etcd's limit of 1.5 MiB for a request.
	encryptionBatchBytes = 1 << 20
)

// EncryptValues encrypts all plain values below a prefix. It returns the number of all and of the
// changed values.
func EncryptValues(ctx context.Context, c *localetcd.Client, prefix string, key secretboxKey) (found, changed int, err error) {
	end := clientv3.GetPrefixRangeEnd(prefix)
	for next := prefix; ; {
		page, err := c.Get(ctx, next, clientv3.WithRange(end), clientv3.WithLimit(encryptionBatch))
		if err != nil {
			return found, changed, fmt.Errorf("read from etcd: %w", err)
		}
		found += len(page.Kvs)
		batch := &encryptionTransaction{client: c}
		for _, pair := range page.Kvs {
			next = string(pair.Key) + "\x00"
			if bytes.HasPrefix(pair.Value, []byte("k8s:enc:")) {
				continue
			}
			value, err := encryptValue(pair.Value, key)
			if err != nil {
				return found, changed, err
			}
			if batch.size+len(value) > encryptionBatchBytes {
				if err := batch.commit(ctx); err != nil {
					return found, changed, err
				}
			}
			batch.size += len(value)
			batch.unchanged = append(batch.unchanged, clientv3.Compare(clientv3.ModRevision(string(pair.Key)), "=", pair.ModRevision))
			batch.writes = append(batch.writes, clientv3.OpPut(string(pair.Key), string(value), clientv3.WithLease(clientv3.LeaseID(pair.Lease))))
			changed++
		}
		if err := batch.commit(ctx); err != nil {
			return found, changed, err
		}
		if !page.More {
			return found, changed, nil
		}
	}
}

type encryptionTransaction struct {
	client    *localetcd.Client
	unchanged []clientv3.Cmp
	writes    []clientv3.Op
	size      int
}

// commit writes the collected values and empties the transaction.
func (t *encryptionTransaction) commit(ctx context.Context) error {
	if len(t.writes) == 0 {
		return nil
	}
	response, err := t.client.Txn(ctx).If(t.unchanged...).Then(t.writes...).Commit()
	if err != nil {
		return fmt.Errorf("write to etcd: %w", err)
	}
	if !response.Succeeded {
		return errors.New("another program writes to this etcd")
	}
	t.unchanged, t.writes, t.size = nil, nil, 0
	return nil
}

// encryptValue returns a value as kube-apiserver stores it.
func encryptValue(plain []byte, key secretboxKey) ([]byte, error) {
	var nonce [24]byte
	if _, err := rand.Read(nonce[:]); err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	sealed := append([]byte(secretboxPrefix+key.name+":"), nonce[:]...)
	return secretbox.Seal(sealed, plain, &nonce, &key.secret), nil
}

// removeOldRevisions removes the plain text of replaced values from etcd's database. Its free pages
// would contain them until they are used again.
func removeOldRevisions(ctx context.Context, home datadir.Dir, etcd *localetcd.Client) error {
	status, database, err := etcd.ReadStatus(ctx)
	if err != nil {
		return err
	}
	if _, err := etcd.Compact(ctx, status.Header.Revision, clientv3.WithCompactPhysical()); err != nil && !localetcd.IsCompactedError(err) {
		return fmt.Errorf("compact etcd: %w", err)
	}
	// The defragmentation writes a copy of the database.
	if err := home.CheckFreeSpace(uint64(database.SizeBytes) + localetcd.LogReserve); err != nil {
		return err
	}
	if _, err := etcd.Defragment(ctx, etcd.Endpoint); err != nil {
		return fmt.Errorf("defragment etcd: %w", err)
	}
	return nil
}
