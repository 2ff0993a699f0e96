// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
)

// rotatedFile is a log file of limited size. Its older files have the suffixes .1, .2 and so on.
type rotatedFile struct {
	path     string
	maxBytes int64
	// older is the number of older files.
	older int
	file  *os.File
	info  os.FileInfo
}

// write appends whole lines, or nothing if it fails. The next write then opens the file again. It also
// notices that another program has deleted, moved or truncated the file.
func (f *rotatedFile) write(lines []byte) error {
	info, err := os.Stat(f.path)
	if err == nil && info.Size() > 0 && info.Size()+int64(len(lines)) > f.maxBytes {
		if err := f.rotate(); err != nil {
			return err
		}
	}
	if f.file == nil || err != nil || !os.SameFile(info, f.info) {
		if err := f.open(); err != nil {
			return err
		}
		info = f.info
	}
	n, err := f.file.Write(lines)
	if err != nil && n > 0 {
		_ = f.file.Truncate(info.Size())
	}
	return err
}

func (f *rotatedFile) open() error {
	f.close()
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if f.info, err = file.Stat(); err != nil {
		_ = file.Close()
		return err
	}
	f.file = file
	return nil
}

// rotate leaves the file as it is if it cannot be renamed.
func (f *rotatedFile) rotate() error {
	f.close()
	for number := f.older; number > 0; number-- {
		if err := os.Rename(f.numbered(number-1), f.numbered(number)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("rotate log: %w", err)
		}
	}
	return nil
}

// numbered returns the path of an older file; 0 is the current one.
func (f *rotatedFile) numbered(number int) string {
	if number == 0 {
		return f.path
	}
	return f.path + "." + strconv.Itoa(number)
}

func (f *rotatedFile) close() {
	if f.file != nil {
		_ = f.file.Close()
		f.file = nil
	}
}
