// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// cloneStep limits one call, which nothing interrupts, and during which the kernel keeps writers from the file.
const cloneStep = 256 << 20

// cloner makes reflinks for the passes of a Mirror. They are in its folder until the writer reaches their place.
type cloner struct {
	ctx    context.Context
	folder string
	live   bool
	count  int
	// unsupported saves the attempt for each further file.
	unsupported bool
}

// CanClone reports whether the file system of a folder has reflinks.
func CanClone(folder string) bool {
	var files [2]int
	for i := range files {
		file, err := unix.Open(folder, unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
		if err != nil {
			return false
		}
		defer closeFile(file)
		files[i] = file
	}
	return unix.IoctlFileClone(files[0], files[1]) == nil
}

// clone returns no name for a file that must be copied, such as one of btrfs without copy on write.
func (c *cloner) clone(from int, e *entry) (string, error) {
	if c == nil || c.unsupported || e.Size == 0 {
		return "", nil
	}
	c.count++
	file, err := os.OpenFile(filepath.Join(c.folder, strconv.Itoa(c.count)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}
	defer file.Close()
	end := e.Size
	if c.live && e.Inode == 0 { // the next pass takes this file again, so it is enough to know that it can be cloned
		end = 1
	}
	for offset := int64(0); offset < end && c.ctx.Err() == nil; offset += cloneStep {
		part := unix.FileCloneRange{Src_fd: int64(from), Src_offset: uint64(offset), Dest_offset: uint64(offset)}
		if offset+cloneStep < e.Size { // zero is the rest, which need not be whole blocks
			part.Src_length = cloneStep
		}
		if err := unix.IoctlFileCloneRange(int(file.Fd()), &part); err != nil {
			c.unsupported = errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EXDEV)
			return "", os.Remove(file.Name())
		}
	}
	return filepath.Base(file.Name()), cmp.Or(c.ctx.Err(), file.Truncate(e.Size))
}

// placeClone only moves an earlier clone aside, because freeing its blocks can take long.
func placeClone(path string, at place) error {
	if err := unix.Renameat(at.dir, at.name, unix.AT_FDCWD, path+".old"); err != nil && !errors.Is(err, unix.ENOENT) {
		return err
	}
	return unix.Renameat(unix.AT_FDCWD, path, at.dir, at.name)
}
