// SPDX-License-Identifier: Apache-2.0

package logfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// Tail returns the last lines after an offset, and nothing if the file does not exist.
func Tail(path string, from int64, lines int) ([]string, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read log: %w", err)
	}
	defer func() { _ = file.Close() }()
	info, err := file.Stat()
	if err != nil {
		return nil, fmt.Errorf("read log: %w", err)
	}
	const window = 64 << 10
	start := max(info.Size()-window, 0)
	if from <= info.Size() { // otherwise the file was truncated since
		start = max(start, from)
	}
	content, err := io.ReadAll(io.NewSectionReader(file, start, info.Size()-start))
	if err != nil {
		return nil, fmt.Errorf("read log: %w", err)
	}
	all := strings.Split(strings.TrimRight(string(content), "\n"), "\n")
	if len(all) == 1 && all[0] == "" {
		return nil, nil
	}
	all = all[max(0, len(all)-lines):]
	for i := range all {
		all[i] = TruncateLine(all[i])
	}
	return all, nil
}

// CopyTruncate rotates a log file that a process has open for appending: it copies the content to
// path.1 and truncates the file. Lines written in between are lost.
func CopyTruncate(path string, limit int64) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && info.Size() <= limit) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("rotate log: %w", err)
	}
	from, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("rotate log: %w", err)
	}
	defer func() { _ = from.Close() }()
	to, err := os.OpenFile(path+".1", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("rotate log: %w", err)
	}
	// Keep only the newest part if the file has grown far beyond the limit.
	_, err = io.Copy(to, io.NewSectionReader(from, max(0, info.Size()-limit), limit))
	closeErr := to.Close()
	if err == nil {
		err = closeErr
	}
	if err != nil && !errors.Is(err, io.EOF) {
		// Truncate the file even if the copy fails, for example on a full disk.
		_ = os.Remove(path + ".1")
	}
	if err := os.Truncate(path, 0); err != nil {
		return fmt.Errorf("rotate log: %w", err)
	}
	return nil
}

const (
	// MaxBytes limits a log file. One older file is kept beside it.
	MaxBytes  = 8 << 20
	TailWidth = 600
)

func TruncateLine(line string) string {
	if len(line) > TailWidth {
		return line[:TailWidth] + "..."
	}
	return line
}
