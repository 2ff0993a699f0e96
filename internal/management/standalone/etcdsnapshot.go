// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"

	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

var errDamagedSnapshot = errors.New("new backups of it would be damaged too: keep the earlier backups, and restore the newest one with slipway restore")

// checkSnapshot reads all pages and keys of a snapshot, because its checksum does not detect damage in
// the original. It needs space for a temporary copy in the folder.
func checkSnapshot(folder string, from io.Reader) (snapshot.Status, error) {
	file, err := os.CreateTemp(folder, ".backup-check.*")
	if err != nil {
		return snapshot.Status{}, explainWriteError(fmt.Errorf("check the snapshot of etcd: %w", err))
	}
	defer func() { _ = file.Close() }()
	// An unlinked file disappears when this process ends.
	if err := os.Remove(file.Name()); err != nil {
		return snapshot.Status{}, err
	}
	if _, err := io.Copy(file, from); err != nil {
		return snapshot.Status{}, explainWriteError(fmt.Errorf("check the snapshot of etcd: %w", err))
	}
	status, err := etcdfiles.Status(fmt.Sprintf("/proc/self/fd/%d", file.Fd()))
	return status, explainDamage(err)
}

func explainDamage(err error) error {
	if errors.Is(err, etcdfiles.ErrDamaged) {
		return fmt.Errorf("%w; %w", err, errDamagedSnapshot)
	}
	return err
}

// restoreEtcd creates etcd's data from a snapshot.
func (d dataDir) restoreEtcd(snapshotPath string, now time.Time) error {
	member := etcdfiles.Member{Name: etcdMemberName, PeerURL: etcdPeerURL, Token: "etcd-cluster"}
	return explainDamage(etcdfiles.Restore(snapshotPath, true, d.path("etcd"), member, now))
}
