// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/crypto/nacl/secretbox"
)

// encryptStoredObjects encrypts the objects that an older version stored without encryption. It runs
// once for each resource, before kube-apiserver starts. It writes to etcd itself, because an API server
// validates each update and refuses objects that older rules accepted.
//
// kube-apiserver reads both forms, so an interruption at any point only delays the rest until the next
// start.
func (m *ManagementCluster) encryptStoredObjects(ctx context.Context) error {
	var pending []string
	for _, resource := range encryptedResources {
		if !slices.Contains(m.settings.EncryptedResources, resource) {
			pending = append(pending, resource)
		}
	}
	if len(pending) == 0 {
		return nil
	}
	configuration, err := m.home.readEncryption()
	if err != nil {
		return err
	}
	// etcd keeps the old revisions until the end, and the defragmentation writes a copy of the database.
	_, database, err := m.etcd.readStatus(ctx)
	if err != nil {
		return err
	}
	if err := m.home.checkFreeSpace(3*uint64(database.SizeBytes) + etcdLogReserve); err != nil {
		return err
	}
	var finished []string
	total, encrypted := 0, 0
	for _, resource := range pending {
		key, err := m.home.encryptingKey(configuration, resource)
		if err != nil {
			return err
		}
		if key == nil {
			continue // the user configured another provider
		}
		found, changed, err := m.etcd.encryptValues(ctx, etcdPrefix(resource), *key)
		if err != nil {
			// The rewritten objects need more space until their old revisions are removed.
			_, maintenanceErr := m.etcd.maintain(ctx)
			return errors.Join(fmt.Errorf("encrypt %s in etcd: %w", resource, err), maintenanceErr)
		}
		total, encrypted = total+found, encrypted+changed
		finished = append(finished, resource)
	}
	if total > 0 {
		// Also after an interrupted run, which encrypted the objects but left their old revisions.
		if err := m.removeOldRevisions(ctx); err != nil {
			return err
		}
	}
	if encrypted > 0 {
		m.options.Log.Info("encrypted objects that an older slipway stored without encryption", "objects", encrypted)
	}
	m.settings.EncryptedResources = append(m.settings.EncryptedResources, finished...)
	return m.saveSettings()
}

// encryptingKey returns the key that encrypts new objects of a resource, or nil if they are stored
// without encryption or by another provider.
func (d dataDir) encryptingKey(configuration encryptionConfiguration, resource string) (*secretboxKey, error) {
	for _, pattern := range resourcePatterns(resource) {
		for _, group := range configuration.Resources {
			if !slices.Contains(group.Resources, pattern) || len(group.Providers) == 0 {
				continue
			}
			keys, err := d.secretboxKeys(group.Providers[0])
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

// encryptValues encrypts all plain values below a prefix. It returns the number of all and of the
// changed values.
func (c *etcdClient) encryptValues(ctx context.Context, prefix string, key secretboxKey) (found, changed int, err error) {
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
	client    *etcdClient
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
func (m *ManagementCluster) removeOldRevisions(ctx context.Context) error {
	status, database, err := m.etcd.readStatus(ctx)
	if err != nil {
		return err
	}
	if _, err := m.etcd.Compact(ctx, status.Header.Revision, clientv3.WithCompactPhysical()); err != nil && !isCompactedError(err) {
		return fmt.Errorf("compact etcd: %w", err)
	}
	// The defragmentation writes a copy of the database.
	if err := m.home.checkFreeSpace(uint64(database.SizeBytes) + etcdLogReserve); err != nil {
		return err
	}
	if _, err := m.etcd.Defragment(ctx, m.etcd.endpoint); err != nil {
		return fmt.Errorf("defragment etcd: %w", err)
	}
	return nil
}
