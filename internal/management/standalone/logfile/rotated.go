// SPDX-License-Identifier: Apache-2.0

package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
)

// Rotated is a log file of limited size. Its older files have the suffixes .1, .2 and so on.
type Rotated struct {
	Path     string
	MaxBytes int64
	// Older is the number of older files.
	Older int
	file  *os.File
	info  os.FileInfo
}

// Write appends whole lines, or nothing if it fails. The next write then opens the file again. It also
// notices that another program has deleted, moved or truncated the file.
func (f *Rotated) Write(lines []byte) error {
	info, err := os.Stat(f.Path)
	if err == nil && info.Size() > 0 && info.Size()+int64(len(lines)) > f.MaxBytes {
		if err := f.rotate(); err != nil {
			return err
		}
	}
	if f.file == nil || err != nil || !os.SameFile(info, f.info) {
		if err := f.Open(); err != nil {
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

func (f *Rotated) Open() error {
	f.Close()
	file, err := os.OpenFile(f.Path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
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
func (f *Rotated) rotate() error {
	f.Close()
	for number := f.Older; number > 0; number-- {
		if err := os.Rename(f.numbered(number-1), f.numbered(number)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("rotate log: %w", err)
		}
	}
	return nil
}

// numbered returns the path of an older file; 0 is the current one.
func (f *Rotated) numbered(number int) string {
	if number == 0 {
		return f.Path
	}
	return f.Path + "." + strconv.Itoa(number)
}

func (f *Rotated) Close() {
	if f.file != nil {
		_ = f.file.Close()
		f.file = nil
	}
}

// OpenAll opens the current and the older files, newest first. A rotation in the meantime shows a file
// twice, which it skips.
func (f *Rotated) OpenAll() (open []*os.File, err error) {
	var last os.FileInfo
	for number := range f.Older + 1 {
		file, err := os.Open(f.numbered(number))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return open, err
		}
		info, err := file.Stat()
		if err != nil || (last != nil && os.SameFile(last, info)) {
			_ = file.Close()
			continue
		}
		open, last = append(open, file), info
	}
	if len(open) == 0 {
		return nil, fs.ErrNotExist
	}
	return open, nil
}
