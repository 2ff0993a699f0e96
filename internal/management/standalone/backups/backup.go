// SPDX-License-Identifier: Apache-2.0

package backups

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
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

type Options struct {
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
	// KeysChecked gets the clusters whose keys the backup lacks, unless its objects could not be read. Optional.
	KeysChecked func([]MissingKeys)
}

const backupTimeout = 30 * time.Minute

// Create writes a verified backup of a running or stopped management cluster to a file, and returns its
// size in bytes.
func Create(ctx context.Context, options Options) (int64, error) {
	dir, err := datadir.Open(options.Home)
	if err != nil {
		return 0, err
	}
	if err := dir.CheckNoForeignFiles(); err != nil {
		return 0, err
	}
	if err := dir.CheckNoUnfinishedRestore(); err != nil {
		return 0, err
	}
	if !dir.HasData() {
		return 0, fmt.Errorf("%s contains no management cluster: choose another directory with --home", string(dir))
	}
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()
	if holder, running := datadir.FindRunningCluster(dir); running {
		if err := datadir.CheckNotSuspended(dir, holder.Identity); err != nil {
			return 0, err
		}
		var record datadir.RunState
		if err := datadir.ReadJSON(dir.StatePath(), &record); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, err
		}
		if record.Settings.EtcdPort == 0 {
			return 0, fmt.Errorf("the management cluster is still starting: try again when it is ready; check with: %s", dir.Command("status"))
		}
		client, err := localetcd.NewClient(dir, record.Settings.EtcdPort)
		if err != nil {
			return 0, err
		}
		defer func() { _ = client.Close() }()
		return backUpFromEtcd(ctx, dir, client, options)
	}
	return BackUpStoppedCluster(ctx, dir, options)
}

// BackUpStoppedCluster starts etcd during the backup. Its database file alone is not enough, because
// the last writes may only be in the write-ahead log.
func BackUpStoppedCluster(ctx context.Context, d datadir.Dir, options Options) (size int64, err error) {
	lock, err := datadir.AcquireLock(ctx, d, datadir.LockTimeout)
	if err != nil {
		return 0, err
	}
	defer lock.Release()
	if err := d.Check(true); err != nil { // copies can be backed up too
		return 0, err
	}
	if d, err = d.Create(); err != nil { // a restored directory has no folder for logs yet
		return 0, err
	}
	if _, err := supervisor.StopLeftovers(d, 10*time.Second); err != nil {
		return 0, err
	}
	recorded, err := d.ReadSettings()
	if err != nil {
		return 0, err
	}
	binaries, err := options.BinariesDir(recorded.KubernetesVersion)
	if err != nil {
		return 0, fmt.Errorf("the backup of a stopped management cluster needs etcd: %w", err)
	}
	if err := supervisor.CheckEtcd(ctx, recorded, binaries); err != nil {
		return 0, err
	}
	port, err := ports.Choose(net.IPv4(127, 0, 0, 1), d)
	if err != nil {
		return 0, err
	}
	// The certificates of etcd may have expired since the last run.
	listen := net.ParseIP(cmp.Or(recorded.ListenAddress, "127.0.0.1"))
	if _, err := pki.Ensure(d, pki.CertificateSpecs(pki.APIServerHosts(listen)), time.Now(), false); err != nil {
		return 0, err
	}
	etcd, err := supervisor.NewChild(supervisor.EtcdName, d, binaries, localetcd.Arguments(port), logr.Discard(), func(datadir.ProcessRecord) {})
	if err != nil {
		return 0, err
	}
	go etcd.Run()
	defer func() { err = errors.Join(err, etcd.Stop(context.WithoutCancel(ctx))) }()
	client, err := localetcd.NewClient(d, port)
	if err != nil {
		return 0, err
	}
	defer func() { _ = client.Close() }()
	if err := etcd.AwaitReady(ctx, localetcd.ReadyTimeout, client.CheckReady); err != nil {
		return 0, err
	}
	return backUpFromEtcd(ctx, d, client, options)
}

func backUpFromEtcd(ctx context.Context, d datadir.Dir, client *localetcd.Client, options Options) (int64, error) {
	recorded, err := d.ReadSettings()
	if err != nil {
		return 0, err
	}
	files, err := readBackupFiles(d)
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
		var selection keySelection
		values, checked, err := checkSnapshotIfSpace(d, from, selection.wants)
		if !checked && options.DatabaseNotChecked != nil {
			options.DatabaseNotChecked()
		}
		if objects, unreadable := decodeObjects(files, values); checked && err == nil && unreadable == nil && options.KeysChecked != nil {
			options.KeysChecked(FindMissingKeys(append(objects, selection.otherSecrets...)))
		}
		return err
	})
}

// checkSnapshotIfSpace checks the database in a snapshot. That needs a temporary copy, so it skips the
// check if the copy could leave etcd without space to write. It then returns false, and only the
// checksums are verified.
func checkSnapshotIfSpace(d datadir.Dir, from io.Reader, wanted func(key string) bool) (values map[string][]byte, checked bool, err error) {
	var size uint64
	if database, err := os.Stat(d.Path("etcd", "member", "snap", "db")); err == nil {
		size = uint64(database.Size())
	}
	free, err := d.FreeSpace()
	if err == nil && free >= size+localetcd.LogReserve {
		values, err = localetcd.ReadSnapshot(string(d), from, wanted)
	} else if err == nil {
		err = syscall.ENOSPC
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		_, err = io.Copy(io.Discard, from)
		return nil, false, err
	}
	return values, true, err
}

// readBackupFiles reads all files of the backup except the snapshot of etcd.
func readBackupFiles(d datadir.Dir) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range datadir.BackupPaths {
		err := filepath.WalkDir(d.Path(name), func(path string, entry fs.DirEntry, err error) error {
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
	for _, name := range []string{"settings.json", "encryption.yaml", "pki/" + pki.AuthorityFile + ".key"} {
		if files[name] == nil {
			return nil, fmt.Errorf("%s does not exist, and a backup without it is useless: to see how to repair it, run: %s", d.Path(name), d.Command("up"))
		}
	}
	return files, nil
}
