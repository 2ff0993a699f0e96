// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
)

var errDamagedSnapshot = errors.New("etcd's database is damaged, and new backups of it would be too: keep the earlier backups, and restore the newest one with slipway restore")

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
	return snapshotStatus(fmt.Sprintf("/proc/self/fd/%d", file.Fd()))
}

// snapshotStatus returns panics of the library as errors.
func snapshotStatus(path string) (status snapshot.Status, err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("%w: %v", errDamagedSnapshot, problem)
		}
	}()
	if status, err = snapshot.NewV3(zap.NewNop()).Status(path); err != nil {
		return status, fmt.Errorf("%w: %w", errDamagedSnapshot, err)
	}
	return status, nil
}

// restoreEtcd creates etcd's data from a snapshot. Objects keep their resource versions. The next
// revision is higher than all earlier ones, so that clients of the lost cluster list again and miss no
// change.
func (d dataDir) restoreEtcd(snapshotPath string, now time.Time) (err error) {
	status, err := snapshotStatus(snapshotPath)
	if err != nil {
		return err
	}
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("%w: %v", errDamagedSnapshot, problem)
		}
	}()
	return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath: snapshotPath, OutputDataDir: d.path("etcd"),
		Name: etcdMemberName, PeerURLs: []string{etcdPeerURL}, InitialCluster: etcdMemberName + "=" + etcdPeerURL, InitialClusterToken: "etcd-cluster",
		RevisionBump: revisionBump(status.Revision, now), MarkCompacted: true,
	})
}

// revisionBump raises a revision to the current time in microseconds. No cluster writes that often, so
// even a second restore of an old backup exceeds all revisions since the first one.
func revisionBump(revision int64, now time.Time) uint64 {
	if target := now.UnixMicro(); target > revision {
		return uint64(target - revision)
	}
	return 1_000_000_000 // the clock was set back since an earlier restore
}
