// SPDX-License-Identifier: Apache-2.0

package datadir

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

// Dir is the absolute path of a data directory.
type Dir string

func Open(home string) (Dir, error) {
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
	return Dir(absolute), nil
}

func (d Dir) Path(elements ...string) string {
	return filepath.Join(append([]string{string(d)}, elements...)...)
}

// IsDefaultHome reports whether slipway uses a data directory without the flag --home.
func IsDefaultHome(home string) bool {
	if home == "" {
		return true
	}
	dir, err := Open(home)
	standard, standardErr := Open("")
	return err == nil && standardErr == nil && dir == standard
}

// Command returns a slipway command for this data directory, which a user can paste.
func (d Dir) Command(arguments string) string {
	if IsDefaultHome(string(d)) {
		return "slipway " + arguments
	}
	return fmt.Sprintf("slipway %s --home %s", arguments, shell.Quote(string(d)))
}

func (d Dir) LockPath() string       { return d.Path("lock") }
func (d Dir) StatePath() string      { return d.Path("state.json") }
func (d Dir) SettingsPath() string   { return d.Path("settings.json") }
func (d Dir) KubeconfigPath() string { return d.Path("kubeconfig") }
func (d Dir) EncryptionPath() string { return d.Path("encryption.yaml") }
func (d Dir) PKIPath() string        { return d.Path("pki") }

func (d Dir) LogPath(name string) string         { return d.Path("logs", name+".log") }
func (d Dir) CertificatePath(name string) string { return filepath.Join(d.PKIPath(), name+".crt") }
func (d Dir) KeyPath(name string) string         { return filepath.Join(d.PKIPath(), name+".key") }

// markerFiles identify a data directory. A directory has at least one of them from the start of its
// creation.
var markerFiles = []string{"etcd", "lock", "settings.json"}

// CheckNoForeignFiles rejects a directory with other files. It must not become a data directory,
// because those are closed to other users and may be deleted as a whole.
func (d Dir) CheckNoForeignFiles() error {
	entries, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return ExplainWriteError(fmt.Errorf("read data directory: %w", err))
	}
	var found string
	for _, entry := range entries {
		if slices.Contains(markerFiles, entry.Name()) {
			return nil
		}
		if entry.Name() == "lost+found" { // created by the file system
			continue
		}
		if !slices.Contains(ReplacedFiles, temporaryFileTarget(entry.Name())) { // a leftover of a deleted data directory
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
	dir, err := Open(home)
	if err != nil {
		return err
	}
	return dir.Check(takeOver)
}

// Check changes nothing. See CheckHome.
func (d Dir) Check(takeOver bool) error {
	if err := d.checkAccess(); err != nil {
		return err
	}
	if _, err := d.Format(); err != nil {
		return err
	}
	if err := d.CheckNoUnfinishedRestore(); err != nil {
		return errors.New(cmp.Or(d.RestoreMessage(), err.Error())) // the restore may still run
	}
	if err := d.CheckNotDeletedWhileRunning(); err != nil {
		return err
	}
	return d.CheckNotCopy(takeOver)
}

// Create creates the missing directories, readable only by their owner. It returns the data directory
// with all links resolved.
func (d Dir) Create() (Dir, error) {
	if err := d.CheckNoForeignFiles(); err != nil {
		return "", err
	}
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return "", ExplainWriteError(fmt.Errorf("create data directory: %w", err))
	}
	resolved, err := filepath.EvalSymlinks(string(d))
	if err != nil {
		return "", fmt.Errorf("resolve data directory: %w", err)
	}
	d = Dir(resolved)
	// Create etcd first. As a marker file, it identifies the directory if the creation is interrupted.
	for _, dir := range []string{string(d), d.Path("etcd"), d.PKIPath(), d.Path("logs")} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return "", ExplainWriteError(fmt.Errorf("create data directory: %w", err))
		}
		// An existing directory may be readable by all users, and will contain keys.
		if err := os.Chmod(dir, 0o700); err != nil {
			return "", fmt.Errorf("restrict access to the data directory: %w", err)
		}
	}
	return d, nil
}

// ReplacedFiles are replaced as a whole, like the files in pki/. Only the record of crashes changes in place.
var ReplacedFiles = []string{"state.json", "settings.json", "kubeconfig", "encryption.yaml", AuthenticationFile, EgressFile,
	AuditPolicyFile, engineRecordFile, FormatFile, OwnerFile,
	BackupSettingsFile, BackupResultFile, RestoreRecordFile, UnfinishedRestoreFile, CrashRecordFile, providersRecordFile}

// temporaryFileTarget returns the name of the file that a temporary file of WriteFile would have
// replaced; empty for other files.
func temporaryFileTarget(name string) string {
	hidden, isHidden := strings.CutPrefix(name, ".")
	dot := strings.LastIndexByte(hidden, '.')
	if !isHidden || dot < 1 || dot == len(hidden)-1 || strings.Trim(hidden[dot+1:], "0123456789") != "" {
		return ""
	}
	return hidden[:dot]
}

// RemoveTemporaryFiles deletes the temporary files of killed processes. The caller holds the lock, so
// no write is in progress.
func (d Dir) RemoveTemporaryFiles() error {
	if err := os.RemoveAll(d.Path(StagingFolder)); err != nil {
		return ExplainWriteError(fmt.Errorf("delete the files of an interrupted restore: %w", err))
	}
	for _, dir := range []string{string(d), d.PKIPath()} {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return fmt.Errorf("read data directory: %w", err)
		}
		for _, entry := range entries {
			target := temporaryFileTarget(entry.Name())
			if target == "" || (dir != d.PKIPath() && !slices.Contains(ReplacedFiles, target)) {
				continue
			}
			if err := os.Remove(filepath.Join(dir, entry.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return ExplainWriteError(fmt.Errorf("delete temporary file: %w", err))
			}
		}
	}
	return nil
}

// HasData reports whether etcd has ever written data.
func (d Dir) HasData() bool {
	_, err := os.Stat(d.Path("etcd", "member"))
	return err == nil
}
