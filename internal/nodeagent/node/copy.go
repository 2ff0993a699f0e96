// SPDX-License-Identifier: Apache-2.0

package node

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Same compares links by their targets, and files by content, mode and owner. Two missing paths are the same.
func (n *Node) Same(a, b string) bool {
	a, b = n.Tree.At(a), n.Tree.At(b)
	var first, second unix.Stat_t
	switch errA, errB := unix.Lstat(a, &first), unix.Lstat(b, &second); {
	case errA != nil || errB != nil:
		return errA != nil && errB != nil
	case first.Mode != second.Mode || first.Size != second.Size:
		return false
	case first.Mode&unix.S_IFMT == unix.S_IFLNK:
		targetA, _ := os.Readlink(a)
		targetB, _ := os.Readlink(b)
		return targetA == targetB
	}
	return first.Uid == second.Uid && first.Gid == second.Gid && (first.Mode&unix.S_IFMT != unix.S_IFREG || sameContent(a, b))
}

func sameContent(a, b string) bool {
	first, errA := os.Open(a)
	second, errB := os.Open(b)
	defer func() { _, _ = first.Close(), second.Close() }()
	partA, partB := make([]byte, 1<<16), make([]byte, 1<<16)
	for errA == nil && errB == nil {
		var sizeA, sizeB int
		sizeA, errA = first.Read(partA)
		sizeB, errB = second.Read(partB)
		if !bytes.Equal(partA[:sizeA], partB[:sizeB]) {
			return false
		}
	}
	return errors.Is(errA, io.EOF) && errors.Is(errB, io.EOF)
}

// IsLargeProgram reports whether a file is worth sharing. Nothing writes into such a file.
func IsLargeProgram(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && info.Mode()&0o111 != 0 && info.Size() > 1_000_000
}

// Copy copies a file or a link durably, with its attributes. It links a large program where it can.
func (n *Node) Copy(from, to string) {
	n.MakeFolder(filepath.Dir(to), 0o755)
	n.Remove(to)
	n.change(to, func(name string) error {
		if info, err := os.Lstat(n.Tree.At(from)); err == nil && IsLargeProgram(info) && os.Link(n.Tree.At(from), name) == nil {
			return nil
		}
		return CopyFile(n.Tree.At(from), name)
	})
}

// Put atomically makes a path equal to a file, which may be missing.
func (n *Node) Put(from, to string) {
	next := filepath.Join(filepath.Dir(to), ".slipway-next") // the kubelet ignores manifests whose names begin with a dot
	n.Remove(next)
	switch {
	case !n.OK() || n.Same(from, to):
	case !n.Has(from):
		n.change(to, os.Remove)
	default:
		n.Copy(from, next)
		n.change(to, func(name string) error {
			err := os.Rename(n.Tree.At(next), name)
			if errors.Is(err, syscall.EBUSY) { // a mount point, such as a container's /etc/hosts
				return errors.Join(CopyFile(n.Tree.At(next), name), os.Remove(n.Tree.At(next)))
			}
			return err
		})
		if n.Has("/sys/fs/selinux/enforce") && filepath.IsAbs(LookPath(n.Tree, SearchPath, "restorecon")) {
			n.Run("restorecon", to)
		}
	}
}

// CopyFile copies content, owner, mode, time and extended attributes. It takes names for package os.
func CopyFile(from, to string) error {
	var info unix.Stat_t
	err := unix.Lstat(from, &info)
	if err != nil {
		return &fs.PathError{Op: "copy", Path: from, Err: err}
	}
	switch info.Mode & unix.S_IFMT {
	case unix.S_IFLNK:
		target, _ := os.Readlink(from) // an empty one is refused
		err = os.Symlink(target, to)
		return cmp.Or(err, unix.UtimesNanoAt(unix.AT_FDCWD, to, []unix.Timespec{info.Atim, info.Mtim}, unix.AT_SYMLINK_NOFOLLOW))
	case unix.S_IFREG:
		return copyRegular(from, to, info)
	default:
		return unix.Mknod(to, info.Mode, int(info.Rdev))
	}
}

func copyRegular(from, to string, info unix.Stat_t) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	file, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	err = cmp.Or(WritePaced(file, source, make([]byte, 1<<18)), file.Chown(int(info.Uid), int(info.Gid)), unix.Chmod(to, info.Mode&0o7777))
	names, value := make([]byte, 1<<16), make([]byte, 1<<16)
	size, _ := unix.Listxattr(from, names)
	for name := range strings.SplitSeq(string(names[:max(0, size)]), "\x00") {
		if size, err := unix.Getxattr(from, name, value); err == nil {
			_ = unix.Setxattr(to, name, value[:size], 0) // not every file system has them
		}
	}
	return cmp.Or(err, unix.UtimesNano(to, []unix.Timespec{info.Atim, info.Mtim}), file.Sync(), file.Close())
}

const writePart = 4 << 20

// WritePaced gives the disk one part at a time, while the next is decompressed. Behind a whole program in the disk's queue, the etcd of
// a running control plane would wait up to a second for its log, and the API with it.
func WritePaced(file *os.File, content io.Reader, buffer []byte) error {
	for {
		// The file's own ReadFrom would use a small buffer.
		written, err := io.CopyBuffer(struct{ io.Writer }{file}, io.LimitReader(content, writePart), buffer)
		// The wait reports a failed write only once. Other errors mean that the file system lacks the call.
		failed := unix.SyncFileRange(int(file.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE)
		if errors.Is(failed, unix.EIO) || errors.Is(failed, unix.ENOSPC) {
			return failed
		}
		if err != nil || written < writePart {
			return err
		}
	}
}
