// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"github.com/slipway-project/slipway/internal/management/backup"
)

type BackupOptions struct {
	// Home is the data directory; the default is DefaultHome.
	Home string
	// Path is a new file.
	Path string
	// Recipients are the public keys to encrypt for.
	Recipients backup.Recipients
	// Version is the version of this program.
	Version string
	// BinariesDir returns the directory of the etcd binary. Backup calls it only if the management
	// cluster is stopped, and starts etcd during the backup.
	BinariesDir func(kubernetesVersion string) (string, error)
	// Now becomes the creation time in the manifest.
	Now time.Time
	// DatabaseNotChecked is called if the disk lacks space to check the database. The checksums are
	// verified anyway. Optional.
	DatabaseNotChecked func()
}

const backupTimeout = 30 * time.Minute

// Backup writes a verified backup of a running or stopped management cluster to a file, and returns its
// size in bytes.
func Backup(ctx context.Context, options BackupOptions) (int64, error) {
	dir, err := openDataDir(options.Home)
	if err != nil {
		return 0, err
	}
	if err := dir.checkNoForeignFiles(); err != nil {
		return 0, err
	}
	if err := dir.checkNoUnfinishedRestore(); err != nil {
		return 0, err
	}
	if !dir.hasData() {
		return 0, fmt.Errorf("%s contains no management cluster: choose another directory with --home", string(dir))
	}
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()
	if holder, running := findRunningCluster(dir); running {
		if err := checkNotSuspended(dir, holder.Identity); err != nil {
			return 0, err
		}
		var record runState
		if err := readJSON(dir.statePath(), &record); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, err
		}
		if record.Settings.EtcdPort == 0 {
			return 0, fmt.Errorf("the management cluster is still starting: try again when it is ready; check with: %s", dir.command("status"))
		}
		client, err := newEtcdClient(dir, record.Settings.EtcdPort)
		if err != nil {
			return 0, err
		}
		defer func() { _ = client.Close() }()
		return dir.backUpFromEtcd(ctx, client, options)
	}
	return dir.backUpStoppedCluster(ctx, options)
}

// backUpStoppedCluster starts etcd during the backup. Its database file alone is not enough, because
// the last writes may only be in the write-ahead log.
func (d dataDir) backUpStoppedCluster(ctx context.Context, options BackupOptions) (size int64, err error) {
	lock, err := acquireLock(ctx, d, lockTimeout)
	if err != nil {
		return 0, err
	}
	defer lock.release()
	if err := d.check(true); err != nil { // copies can be backed up too
		return 0, err
	}
	if d, err = d.create(); err != nil { // a restored directory has no folder for logs yet
		return 0, err
	}
	if _, err := stopLeftovers(d, 10*time.Second); err != nil {
		return 0, err
	}
	recorded, err := d.readSettings()
	if err != nil {
		return 0, err
	}
	binaries, err := options.BinariesDir(recorded.KubernetesVersion)
	if err != nil {
		return 0, fmt.Errorf("the backup of a stopped management cluster needs etcd: %w", err)
	}
	if err := checkEtcd(ctx, recorded, binaries); err != nil {
		return 0, err
	}
	port, err := choosePort(net.IPv4(127, 0, 0, 1), d)
	if err != nil {
		return 0, err
	}
	// The certificates of etcd may have expired since the last run.
	listen := net.ParseIP(cmp.Or(recorded.ListenAddress, "127.0.0.1"))
	if _, err := ensurePKI(d, certificateSpecs(apiServerHosts(listen)), time.Now(), false); err != nil {
		return 0, err
	}
	etcd, err := newChild(etcdName, d, binaries, etcdArguments(port), logr.Discard(), func(processRecord) {})
	if err != nil {
		return 0, err
	}
	go etcd.run()
	defer func() { err = errors.Join(err, etcd.stop(context.WithoutCancel(ctx))) }()
	client, err := newEtcdClient(d, port)
	if err != nil {
		return 0, err
	}
	defer func() { _ = client.Close() }()
	if err := etcd.awaitReady(ctx, etcdReadyTimeout, client.checkReady); err != nil {
		return 0, err
	}
	return d.backUpFromEtcd(ctx, client, options)
}

func (d dataDir) backUpFromEtcd(ctx context.Context, client *etcdClient, options BackupOptions) (int64, error) {
	recorded, err := d.readSettings()
	if err != nil {
		return 0, err
	}
	files, err := d.readBackupFiles()
	if err != nil {
		return 0, err
	}
	// Read the files before the snapshot, so that they contain all keys that its objects need.
	response, err := client.SnapshotWithVersion(ctx)
	if err != nil {
		return 0, fmt.Errorf("take a snapshot of etcd: %w", err)
	}
	defer func() { _ = response.Snapshot.Close() }()
	contents := backup.Contents{
		Manifest: backup.Manifest{
			Created: options.Now.UTC().Truncate(time.Second), Slipway: options.Version, ManagementClusterID: recorded.ManagementClusterID,
			KubernetesVersion: recorded.KubernetesVersion, EtcdVersion: recorded.EtcdVersion,
		},
		Files: files, Snapshot: response.Snapshot,
	}
	return backup.Create(options.Path, options.Recipients, contents, func(from io.Reader) error {
		checked, err := d.checkSnapshotIfSpace(from)
		if !checked && options.DatabaseNotChecked != nil {
			options.DatabaseNotChecked()
		}
		return err
	})
}

// etcdLogReserve is the space that etcd needs to continue its write-ahead log: two segments.
const etcdLogReserve = 128 << 20

// checkSnapshotIfSpace checks the database in a snapshot. That needs a temporary copy, so it skips the
// check if the copy could leave etcd without space to write. It then returns false, and only the
// checksums are verified.
func (d dataDir) checkSnapshotIfSpace(from io.Reader) (checked bool, err error) {
	var size uint64
	if database, err := os.Stat(d.path("etcd", "member", "snap", "db")); err == nil {
		size = uint64(database.Size())
	}
	free, err := d.freeSpace()
	if err == nil && free >= size+etcdLogReserve {
		_, err = checkSnapshot(string(d), from)
	} else if err == nil {
		err = syscall.ENOSPC
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		_, err = io.Copy(io.Discard, from)
		return false, err
	}
	return true, err
}

// readBackupFiles reads all files of the backup except the snapshot of etcd.
func (d dataDir) readBackupFiles() (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range backupPaths {
		err := filepath.WalkDir(d.path(name), func(path string, entry fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) || (err == nil && (!entry.Type().IsRegular() || strings.HasPrefix(entry.Name(), "."))) {
				return nil // optional files, and temporary files of a write in progress
			}
			if err != nil {
				return err
			}
			relative, err := filepath.Rel(string(d), path)
			if err != nil {
				return err
			}
			files[filepath.ToSlash(relative)], err = os.ReadFile(path)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("read the data directory: %w", err)
		}
	}
	for _, name := range []string{"settings.json", "encryption.yaml", "pki/" + authorityFile + ".key"} {
		if files[name] == nil {
			return nil, fmt.Errorf("%s does not exist, and a backup without it is useless: to see how to repair it, run: %s", d.path(name), d.command("up"))
		}
	}
	return files, nil
}
