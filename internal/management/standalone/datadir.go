// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/system/shell"
)

// HomeVariable is the environment variable with the data directory.
const HomeVariable = "SLIPWAY_HOME"

// DefaultHome returns $SLIPWAY_HOME, or else ~/.slipway.
func DefaultHome() (string, error) {
	if home := os.Getenv(HomeVariable); home != "" {
		return filepath.Abs(home)
	}
	user, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("find the data directory: %w: set %s", err, HomeVariable)
	}
	return filepath.Join(user, ".slipway"), nil
}

// dataDir is the absolute path of a data directory.
type dataDir string

func openDataDir(home string) (dataDir, error) {
	if home == "" {
		var err error
		if home, err = DefaultHome(); err != nil {
			return "", err
		}
	}
	absolute, err := filepath.Abs(home)
	if err != nil {
		return "", fmt.Errorf("find data directory %s: %w", home, err)
	}
	// Resolve links, because /proc shows the resolved working directory of a child process.
	if resolved, err := filepath.EvalSymlinks(absolute); err == nil {
		absolute = resolved
	}
	return dataDir(absolute), nil
}

func (d dataDir) path(elements ...string) string {
	return filepath.Join(append([]string{string(d)}, elements...)...)
}

// IsDefaultHome reports whether slipway uses a data directory without the flag --home.
func IsDefaultHome(home string) bool {
	if home == "" {
		return true
	}
	dir, err := openDataDir(home)
	standard, standardErr := openDataDir("")
	return err == nil && standardErr == nil && dir == standard
}

// command returns a slipway command for this data directory, which a user can paste.
func (d dataDir) command(arguments string) string {
	if IsDefaultHome(string(d)) {
		return "slipway " + arguments
	}
	return fmt.Sprintf("slipway %s --home %s", arguments, shell.Quote(string(d)))
}

func (d dataDir) lockPath() string       { return d.path("lock") }
func (d dataDir) statePath() string      { return d.path("state.json") }
func (d dataDir) settingsPath() string   { return d.path("settings.json") }
func (d dataDir) kubeconfigPath() string { return d.path("kubeconfig") }
func (d dataDir) encryptionPath() string { return d.path("encryption.yaml") }
func (d dataDir) pkiPath() string        { return d.path("pki") }

func (d dataDir) logPath(name string) string         { return d.path("logs", name+".log") }
func (d dataDir) certificatePath(name string) string { return filepath.Join(d.pkiPath(), name+".crt") }
func (d dataDir) keyPath(name string) string         { return filepath.Join(d.pkiPath(), name+".key") }

// markerFiles identify a data directory. A directory has at least one of them from the start of its
// creation.
var markerFiles = []string{"etcd", "lock", "settings.json"}

// checkNoForeignFiles rejects a directory with other files. It must not become a data directory,
// because those are closed to other users and may be deleted as a whole.
func (d dataDir) checkNoForeignFiles() error {
	entries, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return explainWriteError(fmt.Errorf("read data directory: %w", err))
	}
	var found string
	for _, entry := range entries {
		if slices.Contains(markerFiles, entry.Name()) {
			return nil
		}
		if entry.Name() == "lost+found" { // created by the file system
			continue
		}
		if !slices.Contains(replacedFiles, temporaryFileTarget(entry.Name())) { // a leftover of a deleted data directory
			found = entry.Name()
		}
	}
	if found == "" {
		return nil
	}
	return fmt.Errorf("%s is not a data directory of slipway, because it contains other files, such as %s: empty it, or choose another directory with --home or %s",
		string(d), found, HomeVariable)
}

// CheckHome returns an error if this program must not use a data directory: ErrNewerFormat, or a
// *CopyError unless takeOver is set. The default is DefaultHome. It changes nothing.
func CheckHome(home string, takeOver bool) error {
	dir, err := openDataDir(home)
	if err != nil {
		return err
	}
	return dir.check(takeOver)
}

// check changes nothing. See CheckHome.
func (d dataDir) check(takeOver bool) error {
	if err := d.checkAccess(); err != nil {
		return err
	}
	if _, err := d.format(); err != nil {
		return err
	}
	if err := d.checkNoUnfinishedRestore(); err != nil {
		return errors.New(cmp.Or(d.restoreMessage(), err.Error())) // the restore may still run
	}
	if err := d.checkNotDeletedWhileRunning(); err != nil {
		return err
	}
	return d.checkNotCopy(takeOver)
}

// create creates the missing directories, readable only by their owner. It returns the data directory
// with all links resolved.
func (d dataDir) create() (dataDir, error) {
	if err := d.checkNoForeignFiles(); err != nil {
		return "", err
	}
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return "", explainWriteError(fmt.Errorf("create data directory: %w", err))
	}
	resolved, err := filepath.EvalSymlinks(string(d))
	if err != nil {
		return "", fmt.Errorf("resolve data directory: %w", err)
	}
	d = dataDir(resolved)
	// Create etcd first. As a marker file, it identifies the directory if the creation is interrupted.
	for _, dir := range []string{string(d), d.path("etcd"), d.pkiPath(), d.path("logs")} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return "", explainWriteError(fmt.Errorf("create data directory: %w", err))
		}
		// An existing directory may be readable by all users, and will contain keys.
		if err := os.Chmod(dir, 0o700); err != nil {
			return "", fmt.Errorf("restrict access to the data directory: %w", err)
		}
	}
	return d, nil
}

// replacedFiles are replaced as a whole, like the files in pki/. Only the record of crashes changes in place.
var replacedFiles = []string{"state.json", "settings.json", "kubeconfig", "encryption.yaml", authenticationFile, auditPolicyFile, engineRecordFile, formatFile, ownerFile,
	backupSettingsFile, backupResultFile, restoreRecordFile, unfinishedRestoreFile, crashRecordFile}

// temporaryFileTarget returns the name of the file that a temporary file of writeFile would have
// replaced; empty for other files.
func temporaryFileTarget(name string) string {
	hidden, isHidden := strings.CutPrefix(name, ".")
	dot := strings.LastIndexByte(hidden, '.')
	if !isHidden || dot < 1 || dot == len(hidden)-1 || strings.Trim(hidden[dot+1:], "0123456789") != "" {
		return ""
	}
	return hidden[:dot]
}

// removeTemporaryFiles deletes the temporary files of killed processes. The caller holds the lock, so
// no write is in progress.
func (d dataDir) removeTemporaryFiles() error {
	if err := os.RemoveAll(d.path(stagingFolder)); err != nil {
		return explainWriteError(fmt.Errorf("delete the files of an interrupted restore: %w", err))
	}
	for _, dir := range []string{string(d), d.pkiPath()} {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return fmt.Errorf("read data directory: %w", err)
		}
		for _, entry := range entries {
			target := temporaryFileTarget(entry.Name())
			if target == "" || (dir != d.pkiPath() && !slices.Contains(replacedFiles, target)) {
				continue
			}
			if err := os.Remove(filepath.Join(dir, entry.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return explainWriteError(fmt.Errorf("delete temporary file: %w", err))
			}
		}
	}
	return nil
}

// hasData reports whether etcd has ever written data.
func (d dataDir) hasData() bool {
	_, err := os.Stat(d.path("etcd", "member"))
	return err == nil
}

// CrashRecordPath returns the file in which the controllers record their reconciles.
func (m *ManagementCluster) CrashRecordPath() string { return m.home.path(crashRecordFile) }

// ImageStorePath returns the folder with the images that users have loaded into clusters. Backups leave it out, and a restore keeps it.
func (m *ManagementCluster) ImageStorePath() string { return m.home.path(imagesFolder) }

// ImageStorePath is that of the ManagementCluster.
func (s State) ImageStorePath() string { return dataDir(s.Home).path(imagesFolder) }

const (
	imagesFolder     = "loaded-images"
	crashRecordFile  = "reconciles"
	engineRecordFile = "container-engine.json"
)

// EngineRecordPath returns the path for containers.Options.RecordPath in a data directory; the default
// is DefaultHome.
func EngineRecordPath(home string) (string, error) {
	dir, err := openDataDir(home)
	if err != nil {
		return "", err
	}
	return dir.path(engineRecordFile), nil
}
