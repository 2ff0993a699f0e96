// SPDX-License-Identifier: Apache-2.0

//go:build unix

package platform

import (
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// NoFollow is the flag with which os.OpenFile refuses a symbolic link.
	NoFollow = syscall.O_NOFOLLOW
	// Continue is the signal that resumes a suspended process.
	Continue = syscall.SIGCONT
)

// TryLock locks a file or folder until it is closed. It returns syscall.EWOULDBLOCK if there is another lock.
func TryLock(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// TryLockShared is like TryLock, but allows other shared locks.
func TryLockShared(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
}

// LockShared is like TryLockShared, but waits.
func LockShared(file *os.File) error { return syscall.Flock(int(file.Fd()), syscall.LOCK_SH) }

// Unlock releases a lock, and leaves the file open.
func Unlock(file *os.File) error { return syscall.Flock(int(file.Fd()), syscall.LOCK_UN) }

// DiskSpace returns the bytes that this user can still write to a file system, and its size. Some file systems report a size of 0.
func DiskSpace(path string) (free, size uint64, err error) {
	var stat syscall.Statfs_t
	err = syscall.Statfs(path, &stat)
	return stat.Bavail * uint64(stat.Bsize), stat.Blocks * uint64(stat.Bsize), err
}

// InodeOf returns the zero value if the system has no inodes.
func InodeOf(info fs.FileInfo) Inode {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Inode{}
	}
	return Inode{Device: uint64(stat.Dev), Number: stat.Ino, Links: uint64(stat.Nlink), User: int(stat.Uid), Group: int(stat.Gid)}
}

// Access returns an error if this user lacks one of the rights.
func Access(path string, rights uint32) error { return unix.Access(path, rights) }

// Umask sets the mask of the process, and returns the previous one.
func Umask(mask int) int { return syscall.Umask(mask) }

// CloseOnExec keeps an inherited file out of child processes.
func CloseOnExec(fd int) { syscall.CloseOnExec(fd) }

// Detach keeps the signals of the terminal from a command.
func Detach(command *exec.Cmd) { command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// SyncFolder makes the renames in an open folder durable.
func SyncFolder(folder *os.File) error { return folder.Sync() }

// KeepPrivate gives the mode 0600 of a new, empty file its effect on Windows, which ignores modes.
func KeepPrivate(*os.File) {}

// EnableEscapes reports whether a terminal follows the sequences that move its cursor.
func EnableEscapes(*os.File) bool { return true }
