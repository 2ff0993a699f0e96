// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

var ErrDamagedSnapshot = errors.New("new backups of it would be damaged too: keep the earlier backups, and restore the newest one with slipway restore")

// ReadSnapshot returns the last values of the wanted keys. It reads all pages and keys of the snapshot, because its checksum does not detect
// damage in the original. It needs space for a temporary copy in the folder, in which Secrets stay encrypted.
// It calls wanted once for each key that exists.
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
	reader, err := etcdfiles.OpenReader(path)
	if err != nil {
		return nil, explainDamage(err)
	}
	defer func() { _ = reader.Close() }()
	err = reader.Latest(func(string) bool { return true }, func(version etcdfiles.Version) (err error) {
		if wanted(version.Key) {
			values[version.Key], err = reader.Value(version)
		}
		return err
	})
	return values, explainDamage(err)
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
