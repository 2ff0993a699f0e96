// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"io/fs"
	"time"
)

const RestoreRecordFile = "restored.json"

// RestoreRecord records from which backup a data directory was restored.
type RestoreRecord struct {
	// BackupTime is the time of the backup, RestoredAt the time of the restore.
	BackupTime time.Time `json:"backup"`
	RestoredAt time.Time `json:"at"`
	// Compared is true after the clusters were compared with their containers.
	Compared bool `json:"compared,omitempty"`
}

// ReadRestoreRecord returns false if the data directory was never restored.
func ReadRestoreRecord(home string) (RestoreRecord, bool, error) {
	dir, err := Open(home)
	if err != nil {
		return RestoreRecord{}, false, err
	}
	var found RestoreRecord
	err = ReadJSON(dir.Path(RestoreRecordFile), &found)
	if errors.Is(err, fs.ErrNotExist) {
		return RestoreRecord{}, false, nil
	}
	return found, err == nil, err
}

// MarkRestoreCompared records that the clusters were compared with their containers.
func MarkRestoreCompared(home string) error {
	found, restored, err := ReadRestoreRecord(home)
	if err != nil || !restored {
		return err
	}
	dir, err := Open(home)
	if err != nil {
		return err
	}
	found.Compared = true
	return WriteJSON(dir.Path(RestoreRecordFile), found)
}
