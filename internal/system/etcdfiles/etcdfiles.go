// SPDX-License-Identifier: Apache-2.0

// Package etcdfiles checks copies of etcd's database, and makes data directories from them.
package etcdfiles

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
)

// ErrDamaged reports a file that is no complete database.
var ErrDamaged = errors.New("etcd's database is damaged")

// guarded returns panics of the libraries as errors, also the ones from reading behind the end of a mapped file.
func guarded(work func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, problem)
		}
	}()
	return work()
}

// Status reads all pages and keys of a database, because the checksum of a snapshot does not detect damage in the original.
func Status(path string) (status snapshot.Status, err error) {
	err = guarded(func() (err error) {
		if err = checkFile(path); err == nil {
			status, err = snapshot.NewV3(zap.NewNop()).Status(path)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		return nil
	})
	return status, err
}

// Member is the only member of a restored cluster.
type Member struct {
	Name, PeerURL string
	// Token determines the IDs of member and cluster. Members of a cluster with another ID cannot talk to it.
	Token string
}

// Restore creates a data directory. Objects keep their resource versions. The next revision is higher than all earlier ones, so that
// clients of the lost cluster list again and miss no change. hasChecksum is true for a snapshot as etcd sends it.
func Restore(path string, hasChecksum bool, folder string, member Member, now time.Time) error {
	status, err := Status(path)
	if err != nil {
		return err
	}
	return guarded(func() error {
		return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
			SnapshotPath: path, SkipHashCheck: !hasChecksum, OutputDataDir: folder,
			Name: member.Name, PeerURLs: []string{member.PeerURL}, InitialCluster: member.Name + "=" + member.PeerURL, InitialClusterToken: member.Token,
			RevisionBump: RevisionBump(status.Revision, now), MarkCompacted: true,
		})
	})
}

// RevisionBump raises a revision to the current time in microseconds. No cluster writes that often, so even a second restore of an
// old snapshot exceeds all revisions since the first one.
func RevisionBump(revision int64, now time.Time) uint64 {
	if target := now.UnixMicro(); target > revision {
		return uint64(target - revision)
	}
	return 1_000_000_000 // the clock was set back since an earlier restore
}
