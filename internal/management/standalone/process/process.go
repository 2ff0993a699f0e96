// SPDX-License-Identifier: Apache-2.0

// Package process identifies processes of this machine and reads their state from /proc.
package process

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// Identity distinguishes a process from earlier and later ones with the same PID, by its start time. The kernel counts
// that from the boot, so the boot is part of the identity.
type Identity struct {
	PID        int    `json:"pid"`
	StartTicks uint64 `json:"startTicks"`
	BootID     string `json:"bootID"`
}

// Identify returns fs.ErrNotExist if the process does not exist or is a zombie.
func Identify(pid int) (Identity, error) {
	stat, err := readStat(pid)
	if err != nil {
		return Identity{}, err
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return Identity{}, fmt.Errorf("read boot ID: %w", err)
	}
	return Identity{PID: pid, StartTicks: stat.startTicks, BootID: strings.TrimSpace(string(boot))}, nil
}

// IsAlive reports whether the process still runs.
func (i Identity) IsAlive() bool {
	if i.PID <= 0 {
		return false
	}
	now, err := Identify(i.PID)
	return err == nil && now == i
}

// IsSuspended reports whether a signal such as SIGSTOP, or a debugger, has stopped the process.
func (i Identity) IsSuspended() bool {
	stat, err := readStat(i.PID)
	return err == nil && (stat.state == 'T' || stat.state == 't') && i.IsAlive()
}

// Signal returns os.ErrProcessDone if the process has ended. It never signals another process that got the same PID,
// because it opens the process before it compares the identity.
func (i Identity) Signal(signal os.Signal) error {
	process, err := os.FindProcess(i.PID)
	if err != nil {
		return fmt.Errorf("find process %d: %w", i.PID, err)
	}
	defer func() { _ = process.Release() }()
	if !i.IsAlive() {
		return os.ErrProcessDone
	}
	return process.Signal(signal)
}

// HasOpen reports whether the process has a file open. It returns true if this user may not see its open files.
func (i Identity) HasOpen(path string) bool {
	wanted, err := os.Stat(path)
	if err != nil {
		return false
	}
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", i.PID))
	if errors.Is(err, fs.ErrPermission) {
		return true
	}
	for _, entry := range entries {
		open, err := os.Stat(fmt.Sprintf("/proc/%d/fd/%s", i.PID, entry.Name()))
		if err == nil && os.SameFile(open, wanted) {
			return true
		}
	}
	return false
}

type processStat struct {
	state      byte
	startTicks uint64
}

func readStat(pid int) (processStat, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return processStat{}, notExistError(err)
	}
	stat, err := parseStat(content)
	if err != nil {
		return processStat{}, fmt.Errorf("parse /proc/%d/stat: %w", pid, err)
	}
	if stat.state == 'Z' || stat.state == 'X' {
		return processStat{}, fs.ErrNotExist
	}
	return stat, nil
}

// parseStat parses proc_pid_stat(5): field 3 is the state, field 22 the start time. It counts from the last closing
// parenthesis, because field 2, the command, may contain spaces and parentheses.
func parseStat(content []byte) (processStat, error) {
	end := bytes.LastIndexByte(content, ')')
	if end < 0 {
		return processStat{}, errors.New("no command")
	}
	fields := strings.Fields(string(content[end+1:]))
	if len(fields) < 20 {
		return processStat{}, fmt.Errorf("%d fields after the command, want at least 20", len(fields))
	}
	ticks, err := strconv.ParseUint(fields[19], 10, 64)
	if err != nil {
		return processStat{}, fmt.Errorf("start time: %w", err)
	}
	return processStat{state: fields[0][0], startTicks: ticks}, nil
}

// notExistError converts the errors of /proc for a process that has just ended.
func notExistError(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return fs.ErrNotExist
	}
	return err
}

// ResidentBytes returns the memory of a process in RAM (VmRSS).
func ResidentBytes(pid int) (int64, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, notExistError(err)
	}
	for line := range strings.Lines(string(content)) {
		if rest, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			kib, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), "kB")), 10, 64)
			if err != nil {
				return 0, fmt.Errorf("parse VmRSS of process %d: %w", pid, err)
			}
			return kib << 10, nil
		}
	}
	return 0, fmt.Errorf("process %d has no VmRSS", pid)
}

// List returns the PIDs of all processes.
func List() ([]int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	var pids []int
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids, nil
}

// CommandLine returns the arguments of a process, starting with its name; nil if they cannot be read.
func CommandLine(pid int) []string {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil || len(content) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(content), "\x00"), "\x00")
}

// WorkingDirectory returns the former path if the directory was deleted, and nothing if it cannot be read.
func WorkingDirectory(pid int) string {
	dir, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(dir, " (deleted)")
}

// OpenFiles returns the paths of the open files of a process. Paths of deleted files end in " (deleted)".
func OpenFiles(pid int) []string {
	var paths []string
	entries, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	for _, entry := range entries {
		if path, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%s", pid, entry.Name())); err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}
