// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
)

// CheckDatabase finds damage that etcd does not report: it would create an empty database, wait
// forever, or write to the damaged files. It only reads. It must not run before etcd has served once,
// because files may then be missing.
func CheckDatabase(d datadir.Dir) error {
	return readDatabase(d, func(*bbolt.Tx) error { return nil }, func([]byte) error { return nil })
}

// readDatabase passes the database of a stopped etcd to view, and then each request that is only in the log to pending.
func readDatabase(d datadir.Dir, view func(*bbolt.Tx) error, pending func(request []byte) error) error {
	applied, err := appliedIndex(d.Path("etcd", "member", "snap", "db"), view)
	if err != nil {
		return d.DatabaseError(err)
	}
	logged, err := lastLogIndex(d.Path("etcd", "member", "wal"), applied, pending)
	if err != nil {
		return d.DatabaseError(err)
	}
	if logged < applied {
		return d.DatabaseError(fmt.Errorf("its log ends at entry %d, but the database contains entry %d", logged, applied))
	}
	return nil
}

// appliedIndex returns the last log entry that the database contains.
func appliedIndex(path string, view func(*bbolt.Tx) error) (index uint64, err error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("%s does not exist", path)
	}
	if err != nil {
		return 0, err
	}
	if info.Size() == 0 {
		return 0, fmt.Errorf("%s is empty", path)
	}
	err = catchPanic(func() error {
		database, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: 5 * time.Second})
		if err != nil {
			return err
		}
		defer func() { _ = database.Close() }()
		return database.View(func(tx *bbolt.Tx) error {
			meta := tx.Bucket([]byte("meta"))
			if meta == nil {
				return errors.New("it has no metadata")
			}
			if value := meta.Get([]byte("consistent_index")); len(value) == 8 {
				index = binary.BigEndian.Uint64(value)
			}
			return view(tx)
		})
	})
	return index, err
}

// lastLogIndex returns the index of the last entry in the write-ahead log. After a power failure, the
// log may end with a partial record.
func lastLogIndex(folder string, applied uint64, pending func(request []byte) error) (index uint64, err error) {
	paths, err := filepath.Glob(filepath.Join(folder, "*.wal"))
	if err != nil || len(paths) == 0 {
		return 0, fmt.Errorf("%s contains no log", folder)
	}
	var readers []fileutil.FileReader
	for _, path := range paths { // sorted by name
		file, err := os.Open(path)
		if err != nil {
			return 0, err
		}
		defer func() { _ = file.Close() }()
		readers = append(readers, fileutil.NewFileReader(file))
	}
	err = catchPanic(func() error {
		decoder := wal.NewDecoder(readers...)
		for {
			record := &walpb.Record{}
			if err := decoder.Decode(record); err != nil {
				return err
			}
			switch record.GetType() {
			case wal.EntryType:
				entry := wal.MustUnmarshalEntry(record.Data)
				index = entry.GetIndex()
				if index > applied && entry.GetType() == 0 { // other types change the members
					if err := pending(entry.Data); err != nil {
						return err
					}
				}
			case wal.CrcType:
				if crc := decoder.LastCRC(); crc != 0 && record.Validate(crc) != nil {
					return wal.ErrCRCMismatch
				}
				decoder.UpdateCRC(record.GetCrc())
			}
		}
	})
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return index, nil
	}
	return 0, err
}

// catchPanic returns panics as errors. etcd's libraries panic on damaged data, and the runtime does
// after a read beyond the end of a memory-mapped file.
func catchPanic(run func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if problem := recover(); problem != nil {
			err = errors.New(logfile.TruncateLine(fmt.Sprint(problem)))
		}
	}()
	return run()
}
