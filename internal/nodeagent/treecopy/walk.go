// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// maxDepth limits the open folders and the length of paths.
const maxDepth = 500

var errVanished = errors.New("it has changed during the copy")

// place is a name in an open folder. No path is ever resolved, so an application that swaps a folder for a link redirects nothing.
type place struct {
	dir  int
	name string
}

// path is for the calls that take no folder. They must not follow a link at its end.
func (p place) path() string { return "/proc/self/fd/" + strconv.Itoa(p.dir) + "/" + p.name }

func (p place) open(flags int) (int, error) {
	return unix.Openat(p.dir, p.name, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0o600)
}

// openRegular looks first, because the mere opening of a device can have effects.
func (p place) openRegular(flags int) (int, error) {
	handle, err := p.open(unix.O_PATH)
	if err != nil {
		return 0, err
	}
	defer closeFile(handle)
	var stat unix.Stat_t
	if err := unix.Fstat(handle, &stat); err != nil || stat.Mode&unix.S_IFMT != unix.S_IFREG {
		return 0, cmp.Or(err, errVanished)
	}
	return unix.Open("/proc/self/fd/"+strconv.Itoa(handle), flags|unix.O_CLOEXEC, 0)
}

// closeFile ignores errors, because the sync at the end of a pass reports failed writes.
func closeFile(fd int) { _ = unix.Close(fd) }

func (p place) openFolder() (*os.File, []string, error) {
	fd, err := p.open(unix.O_DIRECTORY)
	if err != nil {
		return nil, nil, err
	}
	folder := os.NewFile(uintptr(fd), "folder")
	names, err := folder.Readdirnames(0)
	if err != nil {
		return nil, nil, errors.Join(err, folder.Close())
	}
	slices.Sort(names)
	return folder, names, nil
}

// walker visits a folder before its content, and names in their order.
type walker struct {
	// live skips the files that disappear.
	live  bool
	visit func(place, *entry, *unix.Stat_t) error
	// links have the files with names that the walk has yet to reach.
	links map[[2]uint64]linkedFile
}

type linkedFile struct {
	first string
	seen  int
}

func walk(top string, live bool, visit func(place, *entry, *unix.Stat_t) error) error {
	if info, err := os.Lstat(top); err != nil || !info.IsDir() {
		return fmt.Errorf("the folder %s is missing; check that its disk is mounted", top)
	}
	parent, err := os.Open(filepath.Dir(top))
	if err != nil {
		return err
	}
	defer parent.Close()
	return walker{live, visit, map[[2]uint64]linkedFile{}}.enter(place{int(parent.Fd()), filepath.Base(top)}, "", 0)
}

func (w walker) enter(at place, path string, depth int) error {
	e := &entry{Path: path}
	if err := w.describe(at, e); err != nil || !e.is(unix.S_IFDIR) {
		return w.failure(e, err)
	}
	if depth > maxDepth {
		return e.failure(fmt.Errorf("it is more than %d folders deep", maxDepth))
	}
	folder, names, err := at.openFolder()
	if err != nil {
		return w.failure(e, err)
	}
	defer folder.Close()
	for _, name := range names {
		if err := w.enter(place{int(folder.Fd()), name}, path+separator+name, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (w walker) describe(at place, e *entry) error {
	var stat unix.Stat_t
	if err := unix.Fstatat(at.dir, at.name, &stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return err
	}
	id := [2]uint64{stat.Dev, stat.Ino}
	e.Mode, e.UID, e.GID, e.Device, e.Modified = stat.Mode, stat.Uid, stat.Gid, stat.Rdev, stat.Mtim
	linked := stat.Nlink > 1 && !e.is(unix.S_IFDIR)
	if linked {
		e.SameAs = w.links[id].first
	}
	if e.is(unix.S_IFREG) {
		e.Size = stat.Size
	}
	err := w.visit(at, e, &stat)
	if err == nil && linked {
		w.links[id] = (linkedFile{cmp.Or(e.SameAs, e.Path), w.links[id].seen + 1})
		if w.links[id].seen >= int(stat.Nlink) {
			delete(w.links, id)
		}
	}
	return err
}

func (w walker) failure(e *entry, err error) error {
	if w.live && slices.ContainsFunc([]error{errVanished, unix.ENOENT, unix.ENOTDIR, unix.ELOOP}, func(gone error) bool { return errors.Is(err, gone) }) {
		return nil
	}
	return e.failure(err)
}

// Size returns the space that a folder takes on its disk.
func Size(top string) (bytes int64, err error) {
	err = walk(top, true, func(_ place, e *entry, stat *unix.Stat_t) error {
		if e.SameAs == "" {
			bytes += stat.Blocks * 512
		}
		return nil
	})
	return bytes, err
}

// Settle returns a time. Each later write to a file whose status is older changes that status. A write to a mapped page does so only if the
// page is clean, and the clock of files is coarse.
func Settle(top string) (time.Time, error) {
	before := time.Now().Add(-2 * time.Second)
	folder, err := os.Open(filepath.Dir(top))
	if err != nil {
		return before, err
	}
	defer folder.Close()
	if system := (unix.Statfs_t{}); unix.Statfs(top, &system) == nil && system.Type == unix.TMPFS_MAGIC { // its pages are never clean
		return time.Unix(0, 0), nil
	}
	return before, unix.Syncfs(int(folder.Fd()))
}

// TouchUnsettled renews the time of the status of the files that Settle does not cover, so that restic reads them again.
func TouchUnsettled(top string, settled time.Time) error {
	return walk(top, true, func(at place, e *entry, stat *unix.Stat_t) error {
		if !e.is(unix.S_IFREG) || stat.Ctim.Nano() < settled.UnixNano() {
			return nil
		}
		err := unix.UtimesNanoAt(at.dir, at.name, []unix.Timespec{stat.Atim, {Nsec: unix.UTIME_OMIT}}, unix.AT_SYMLINK_NOFOLLOW)
		if errors.Is(err, unix.EPERM) || errors.Is(err, unix.EROFS) { // such a file cannot be written through a mapping
			return nil
		}
		return err
	})
}
