// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

var ErrDamagedSnapshot = errors.New("new backups of it would be damaged too: keep the earlier backups, and restore the newest one with slipway restore")

// CheckSnapshot reads all pages and keys of a snapshot, because its checksum does not detect damage in
// the original. It needs space for a temporary copy in the folder.
func CheckSnapshot(folder string, from io.Reader) (snapshot.Status, error) {
	file, err := os.CreateTemp(folder, ".backup-check.*")
	if err != nil {
		return snapshot.Status{}, datadir.ExplainWriteError(fmt.Errorf("check the snapshot of etcd: %w", err))
	}
	defer func() { _ = file.Close() }()
	// An unlinked file disappears when this process ends.
	if err := os.Remove(file.Name()); err != nil {
		return snapshot.Status{}, err
	}
	if _, err := io.Copy(file, from); err != nil {
		return snapshot.Status{}, datadir.ExplainWriteError(fmt.Errorf("check the snapshot of etcd: %w", err))
	}
	status, err := etcdfiles.Status(fmt.Sprintf("/proc/self/fd/%d", file.Fd()))
	return status, explainDamage(err)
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
