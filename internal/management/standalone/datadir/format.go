// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
)

// Format is the data directory format of this program. Older programs reject it. Increase it if they
// would damage or misread new data, and add a step to migrations.
const Format = 3

// firstFormat is the format of directories without a format file.
const firstFormat = 1

// BackupPaths are the files in a backup, besides etcd's database. Some are optional. A start creates
// all other files again.
var BackupPaths = []string{FormatFile, "settings.json", "encryption.yaml", "pki", AuditPolicyFile, engineRecordFile, OwnerFile, BackupSettingsFile,
	providersRecordFile}

const FormatFile = "format"

// A migration converts a data directory to the next format. The caller holds the lock, and no process
// runs. It must be repeatable, because the new format is recorded afterwards.
type migration func(Dir) error

// Migrations has a step for each older format.
var Migrations = map[int]migration{
	// Programs of format 1 drop unknown fields of settings.json, so new data is in new files.
	1: func(Dir) error { return nil },
	// Programs of format 2 remove v1beta1 from the CRDs, after which the API server refuses to apply
	// objects that have managed fields in that version.
	2: func(Dir) error { return nil },
}

// ErrNewerFormat means that a newer program wrote the data directory.
var ErrNewerFormat = errors.New("a newer slipway wrote this data directory")

// Format returns an error that wraps ErrNewerFormat if this program must not use the directory.
func (d Dir) Format() (int, error) {
	path := d.Path(FormatFile)
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return firstFormat, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read the format of the data directory: %w", err)
	}
	text := strings.TrimSpace(string(content))
	number, err := strconv.Atoi(text)
	if err != nil || number < firstFormat {
		return 0, fmt.Errorf("%s contains %q instead of a format number: if this version of slipway was the last to use the directory, write %d to the file, else use that version",
			path, logfile.TruncateLine(text), Format)
	}
	if number > Format {
		return number, fmt.Errorf("%w: %s has format %d, and this version supports formats up to %d; nothing was changed: use the newer slipway, or choose another directory with --home or %s",
			ErrNewerFormat, string(d), number, Format, HomeVariable)
	}
	return number, nil
}

// Migrate needs the lock.
func (d Dir) Migrate(steps map[int]migration, to int) error {
	from, err := d.Format()
	if err != nil {
		return err
	}
	for ; from < to; from++ {
		if err := steps[from](d); err != nil {
			return fmt.Errorf("convert %s from format %d to %d: %w", string(d), from, from+1, err)
		}
		if err := WriteFile(d.Path(FormatFile), []byte(strconv.Itoa(from+1)+"\n"), 0o600); err != nil {
			return err
		}
	}
	return nil
}
