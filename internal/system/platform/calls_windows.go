// SPDX-License-Identifier: Apache-2.0

package platform

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// calls_unix.go describes these constants and functions.

const (
	NoFollow = 0
	Continue = syscall.Signal(0)
)

func TryLock(*os.File) error       { return errors.ErrUnsupported }
func TryLockShared(*os.File) error { return errors.ErrUnsupported }
func LockShared(*os.File) error    { return errors.ErrUnsupported }
func Unlock(*os.File) error        { return errors.ErrUnsupported }
func Access(string, uint32) error  { return errors.ErrUnsupported }
func InodeOf(fs.FileInfo) Inode    { return Inode{} }
func Umask(int) int                { return 0 }
func CloseOnExec(int)              {}

// SyncFolder does nothing, because Windows refuses to flush a folder that is open for reading.
func SyncFolder(*os.File) error { return nil }

func DiskSpace(path string) (free, size uint64, err error) {
	name, err := windows.UTF16PtrFromString(path + `\`) // the root of a share needs the suffix
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &free, &size, nil)
	}
	return free, size, err
}

func Detach(command *exec.Cmd) {
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// KeepPrivate replaces the inherited access list with one for this user and the system. Errors are ignored, because FAT and
// some shares have no such lists. Linux also ignores the mode there.
func KeepPrivate(file *os.File) {
	account, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return
	}
	descriptor, err := windows.SecurityDescriptorFromString("D:P(A;;FA;;;SY)(A;;FA;;;" + account.User.Sid.String() + ")")
	if err != nil {
		return
	}
	if list, _, err := descriptor.DACL(); err == nil {
		const replace = windows.DACL_SECURITY_INFORMATION | windows.PROTECTED_DACL_SECURITY_INFORMATION
		_ = windows.SetNamedSecurityInfo(file.Name(), windows.SE_FILE_OBJECT, replace, nil, nil, list, nil)
	}
}

func EnableEscapes(console *os.File) bool {
	const escapes = windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	var mode uint32
	handle := windows.Handle(console.Fd())
	return windows.GetConsoleMode(handle, &mode) == nil && windows.SetConsoleMode(handle, mode|escapes) == nil
}
