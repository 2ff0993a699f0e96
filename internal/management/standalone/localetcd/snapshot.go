// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"go.etcd.io/bbolt"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

var ErrDamagedSnapshot = errors.New("new backups of it would be damaged too: keep the earlier backups, and restore the newest one with slipway restore")

// ReadSnapshot returns the last values of the wanted keys. It reads all pages and keys of the snapshot, because its checksum does not detect
// damage in the original. It needs space for a temporary copy in the folder, in which Secrets stay encrypted.
func ReadSnapshot(folder string, from io.Reader, wanted func(key string) bool) (map[string][]byte, error) {
	file, err := os.CreateTemp(folder, ".backup-check.*")
	if err != nil {
		return nil, datadir.ExplainWriteError(fmt.Errorf("check the snapshot of etcd: %w", err))
	}
	defer func() { _ = file.Close() }()
	// An unlinked file disappears when this process ends.
	if err := os.Remove(file.Name()); err != nil {
		return nil, err
	}
	if _, err := io.Copy(file, from); err != nil {
		return nil, datadir.ExplainWriteError(fmt.Errorf("check the snapshot of etcd: %w", err))
	}
	path, values := fmt.Sprintf("/proc/self/fd/%d", file.Fd()), map[string][]byte{}
	if _, err := etcdfiles.Status(path); err != nil {
		return nil, explainDamage(err)
	}
	_, err = appliedIndex(path, func(tx *bbolt.Tx) error {
		return eachRevision(tx, func(key, value []byte, deleted bool) {
			if deleted {
				delete(values, string(key))
			} else if wanted(string(key)) {
				values[string(key)] = value
			}
		})
	})
	return values, err
}

func explainDamage(err error) error {
	if errors.Is(err, etcdfiles.ErrDamaged) {
		return fmt.Errorf("%w; %w", err, ErrDamagedSnapshot)
	}
	return err
}

// Restore creates etcd's data from a snapshot.
func Restore(d datadir.Dir, snapshotPath string, now time.Time) error {
	member := etcdfiles.Member{Name: etcdMemberName, PeerURL: etcdPeerURL, Token: "etcd-cluster"}
	return explainDamage(etcdfiles.Restore(snapshotPath, true, d.Path("etcd"), member, now))
}
