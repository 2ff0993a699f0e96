// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Comparison counts files and symbolic links.
type Comparison struct {
	// Files are in the copy. Equal ones are the same in the original, and the others have changed or gone there. New ones are only there.
	Files, Equal, New int64
	// Wrong counts the files that the copy must have and lacks, or has with another content. FirstWrong is the path of one.
	Wrong      int64
	FirstWrong string
}

type comparer struct {
	Comparison
	copied  *os.Root
	before  time.Time
	folders []folderAge
	buffers [2][]byte
}

// folderAge describes a folder on the way to a file. A rename changes the status of a folder and of its parent, but not that of its files.
type folderAge struct{ old, inPlace bool }

// Compare compares a folder that is in use with a copy, which has all changes from before a time.
func Compare(ctx context.Context, original, copied string, before time.Time) (Comparison, error) {
	root, err := os.OpenRoot(copied)
	if err != nil {
		return Comparison{}, err
	}
	defer root.Close()
	if system := (unix.Statfs_t{}); unix.Statfs(original, &system) == nil && system.Type == unix.TMPFS_MAGIC { // its mapped files change unseen
		before = time.Unix(0, 0)
	}
	c := &comparer{copied: root, before: before, buffers: [2][]byte{make([]byte, 1<<18), make([]byte, 1<<18)}}
	err = walk(copied, false, func(_ place, _ *entry, stat *unix.Stat_t) error {
		if isFileOrLink(stat) {
			c.Files++
		}
		return ctx.Err()
	})
	if err == nil {
		err = walk(original, true, func(at place, e *entry, stat *unix.Stat_t) error { return cmp.Or(ctx.Err(), c.visit(ctx, at, e, stat)) })
	}
	return c.Comparison, err
}

func isFileOrLink(stat *unix.Stat_t) bool {
	return stat.Mode&unix.S_IFMT == unix.S_IFREG || stat.Mode&unix.S_IFMT == unix.S_IFLNK
}

func (c *comparer) isOld(stat *unix.Stat_t) bool { return stat.Ctim.Nano() < c.before.UnixNano() }

func (c *comparer) visit(ctx context.Context, at place, e *entry, stat *unix.Stat_t) error {
	depth, parent := strings.Count(e.Path, separator), folderAge{true, true}
	if depth > 0 {
		parent = c.folders[depth-1]
	}
	if e.is(unix.S_IFDIR) {
		c.folders = append(c.folders[:depth], folderAge{c.isOld(stat), parent.inPlace && (parent.old || c.isOld(stat))})
	}
	if !isFileOrLink(stat) {
		return nil
	}
	name := "." + strings.ReplaceAll(e.Path, separator, "/")
	info, err := c.copied.Lstat(name)
	found, equal := err == nil, false
	if found {
		if equal, err = c.equal(ctx, at, name, stat, info); err != nil {
			return err
		}
	}
	// The second look notices a write during the comparison.
	unchanged := c.isOld(stat) && unix.Fstatat(at.dir, at.name, stat, unix.AT_SYMLINK_NOFOLLOW) == nil && c.isOld(stat)
	switch {
	case equal && (!unchanged || sameAccess(stat, info)):
		c.Equal++
	case unchanged && (parent.inPlace || found && info.Size() == stat.Size && info.ModTime().UnixNano() == stat.Mtim.Nano()):
		c.Wrong, c.FirstWrong = c.Wrong+1, cmp.Or(c.FirstWrong, name)
	case !found:
		c.New++
	}
	return nil
}

func sameAccess(stat *unix.Stat_t, info fs.FileInfo) bool {
	other, ok := info.Sys().(*syscall.Stat_t)
	return ok && other.Mode == stat.Mode && other.Uid == stat.Uid && other.Gid == stat.Gid
}

func (c *comparer) equal(ctx context.Context, at place, name string, stat *unix.Stat_t, info fs.FileInfo) (bool, error) {
	if stat.Mode&unix.S_IFMT == unix.S_IFLNK {
		target, err := os.Readlink(at.path())
		other, otherErr := c.copied.Readlink(name)
		return err == nil && otherErr == nil && target == other, nil
	}
	if !info.Mode().IsRegular() || info.Size() != stat.Size {
		return false, nil
	}
	fd, err := at.openRegular(unix.O_RDONLY | unix.O_NOATIME)
	if err != nil {
		return false, err
	}
	original := os.NewFile(uintptr(fd), name)
	defer original.Close()
	copied, err := c.copied.Open(name)
	if err != nil {
		return false, err
	}
	defer copied.Close()
	for offset := int64(0); ctx.Err() == nil; offset += int64(len(c.buffers[0])) {
		count, err := original.ReadAt(c.buffers[0], offset)
		otherCount, otherErr := copied.ReadAt(c.buffers[1], offset)
		if failure := cmp.Or(exceptEOF(err), exceptEOF(otherErr)); failure != nil || !bytes.Equal(c.buffers[0][:count], c.buffers[1][:otherCount]) {
			return false, failure
		} else if err != nil {
			return true, nil
		}
	}
	return false, ctx.Err()
}

func exceptEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
