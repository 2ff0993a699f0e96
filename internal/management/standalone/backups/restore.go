// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/internal/system/files"
)

type RestoreOptions struct {
	// Home is the data directory; the default is DefaultHome.
	Home string
	// Path is the backup file.
	Path string
	Key  backup.Key
	// Replace allows a directory with data. The data is moved to a subfolder.
	Replace bool
	Now     time.Time
}

type RestoreResult struct {
	Home     string          `json:"home"`
	Manifest backup.Manifest `json:"backup"`
	// PreviousData is the folder with the data that the restore replaced, if any.
	PreviousData string `json:"aside,omitempty"`
	// Notes describe differences from the state at the time of the backup.
	Notes []string `json:"notes,omitempty"`
}

func ReadBackup(path string, key backup.Key, handleSnapshot func(io.Reader) error) (*backup.Backup, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open backup: %w", err)
	}
	defer func() { _ = file.Close() }()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%q is not a regular file: pass a file that slipway backup wrote", path)
	}
	contents, err := backup.Read(file, key, handleSnapshot)
	if err != nil {
		return nil, fmt.Errorf("%q: %w", path, err)
	}
	for _, name := range []string{"settings.json", "encryption.yaml", "pki/" + pki.AuthorityFile + ".key"} {
		if contents.Files[name] == nil {
			return nil, fmt.Errorf("%q: %w", path, backup.ErrNotBackup)
		}
	}
	return contents, nil
}

// Restore restores a data directory from a backup. It can be repeated after a crash at any point. It
// verifies the whole backup before it writes anything, and replaces the old data only after it has
// unpacked all new data.
func Restore(ctx context.Context, options RestoreOptions) (RestoreResult, error) {
	verified, err := ReadBackup(options.Path, options.Key, nil)
	if err != nil {
		return RestoreResult{}, err
	}
	if err := checkBackupFormat(verified); err != nil {
		return RestoreResult{}, err
	}
	dir, err := datadir.Open(options.Home)
	if err != nil {
		return RestoreResult{}, err
	}
	if err := dir.CheckNoForeignFiles(); err != nil {
		return RestoreResult{}, err
	}
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return RestoreResult{}, datadir.ExplainWriteError(fmt.Errorf("create data directory: %w", err))
	}
	if dir, err = datadir.Open(string(dir)); err != nil { // resolve links, now that the directory exists
		return RestoreResult{}, err
	}
	lock, err := datadir.AcquireLock(ctx, dir, datadir.LockTimeout)
	if err != nil {
		return RestoreResult{}, err
	}
	defer lock.Release()
	if err := dir.CheckNotDeletedWhileRunning(); err != nil {
		return RestoreResult{}, err
	}
	if _, err := supervisor.StopLeftovers(dir, 10*time.Second); err != nil {
		return RestoreResult{}, err
	}
	previous, err := dir.ResumeRestore()
	if err != nil {
		return RestoreResult{}, err
	}
	if dir.HasData() && !options.Replace {
		return RestoreResult{}, fmt.Errorf("%s already contains a management cluster: add --replace to move its data to a subfolder and restore the backup, or choose another directory with --home", string(dir))
	}
	restored := RestoreResult{Home: string(dir), Manifest: verified.Manifest}
	claims, err := claimsInBackup(verified)
	if err != nil {
		return RestoreResult{}, err
	}
	if restored.Notes, err = unpack(dir, options); err != nil {
		_ = os.RemoveAll(dir.Path(datadir.StagingFolder))
		return RestoreResult{}, err
	}
	if previous == "" {
		previous = dir.NewPreviousDataFolder(options.Now)
	}
	restored.PreviousData, err = dir.ActivateRestoredData(ctx, previous, claims)
	return restored, err
}

// unpack writes the complete new data to the staging folder.
func unpack(d datadir.Dir, options RestoreOptions) (notes []string, err error) {
	staging := datadir.Dir(d.Path(datadir.StagingFolder))
	if err := os.RemoveAll(string(staging)); err != nil {
		return nil, datadir.ExplainWriteError(fmt.Errorf("delete the files of an earlier restore: %w", err))
	}
	for _, folder := range []string{string(staging), staging.PKIPath()} {
		if err := os.Mkdir(folder, 0o700); err != nil {
			return nil, datadir.ExplainWriteError(fmt.Errorf("unpack backup: %w", err))
		}
	}
	snapshotPath := staging.Path("snapshot.db")
	contents, err := ReadBackup(options.Path, options.Key, func(from io.Reader) error {
		file, err := os.OpenFile(snapshotPath, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, from)
		return errors.Join(err, file.Close())
	})
	if err != nil {
		return nil, datadir.ExplainWriteError(fmt.Errorf("unpack backup: %w", err))
	}
	for path, content := range contents.Files {
		if path == datadir.OwnerFile { // the location changes; see ActivateRestoredData
			continue
		}
		if !strings.Contains(path, "/") || filepath.Dir(path) == "pki" {
			if err := datadir.WriteFile(staging.Path(path), content, 0o600); err != nil {
				return nil, err
			}
		}
	}
	if err := localetcd.Restore(staging, snapshotPath, options.Now); err != nil {
		return nil, datadir.ExplainWriteError(fmt.Errorf("restore etcd: %w", err))
	}
	if err := os.Remove(snapshotPath); err != nil {
		return nil, err
	}
	if notes, err = replaceUnavailableAddress(staging); err != nil {
		return nil, err
	}
	if err := startNewSeries(staging); err != nil {
		return nil, err
	}
	if err := datadir.WriteJSON(staging.Path(datadir.RestoreRecordFile),
		datadir.RestoreRecord{BackupTime: contents.Manifest.Created, RestoredAt: options.Now.UTC().Truncate(time.Second)}); err != nil {
		return nil, err
	}
	return notes, syncTree(string(staging))
}

// checkBackupFormat rejects data that this program could not start.
func checkBackupFormat(contents *backup.Backup) error {
	format, err := strconv.Atoi(strings.TrimSpace(string(contents.Files[datadir.FormatFile])))
	if err == nil && format > datadir.Format {
		return fmt.Errorf("%w: its data has format %d, and this slipway supports formats up to %d: restore it with slipway %.40q or a later version",
			backup.ErrNewer, format, datadir.Format, contents.Manifest.Slipway)
	}
	return nil
}

// claimsInBackup returns the claims of the data directory at the time of the backup.
func claimsInBackup(contents *backup.Backup) ([]string, error) {
	text, found := contents.Files[datadir.OwnerFile]
	if !found {
		return nil, nil
	}
	var recorded datadir.Owner
	if err := json.Unmarshal(text, &recorded); err != nil {
		return nil, fmt.Errorf("parse %s in the backup: %w", datadir.OwnerFile, err)
	}
	return recorded.Claims, nil
}

// replaceUnavailableAddress keeps the address and the port of the API server if possible, because
// copied kubeconfigs contain them.
func replaceUnavailableAddress(d datadir.Dir) (notes []string, err error) {
	recorded, err := d.ReadSettings()
	if err != nil {
		return nil, err
	}
	listen := net.ParseIP(recorded.ListenAddress)
	if listen == nil {
		return nil, nil
	}
	err = ports.TryListen(listen, recorded.APIServerPort)
	switch {
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		notes = append(notes, fmt.Sprintf("this machine does not have the API server's address %s, so it listens on 127.0.0.1: "+
			"choose another address with slipway up --%s", listen, ports.FlagListenAddress))
		recorded.ListenAddress = ""
	case errors.Is(err, syscall.EADDRINUSE):
		notes = append(notes, fmt.Sprintf("the API server's port %d is in use, so it gets another one: copied kubeconfigs no longer work", recorded.APIServerPort))
		recorded.APIServerPort = 0
	default:
		return nil, nil
	}
	return notes, d.WriteSettings(recorded)
}

// syncTree makes all files and folders below a path durable.
func syncTree(root string) error {
	return filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return files.SyncDir(path)
	})
}
