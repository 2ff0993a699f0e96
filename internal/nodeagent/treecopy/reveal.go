// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bufio"
	"cmp"
	"encoding/gob"
	"io"

	"golang.org/x/sys/unix"
)

// Reveal prepares a finished copy for a reader that compares only sizes and modification times with those of an earlier copy. That reader
// would miss a write through a mapping, and a time that was set back. So a file that looks the same, but is not proven to be, gets a
// time that is one nanosecond later.
//
// earlier is the list that the earlier copy has written, or nil. Unless the result is true, the reader must read all files.
func (m *Mirror) Reveal(earlier io.ReadSeeker, list io.Writer) (reliable bool, err error) {
	if earlier != nil {
		reliable = m.compare(earlier, func(at place, now *entry, hidden bool) error {
			if !hidden {
				return nil
			}
			later := unix.Timespec{Sec: now.Modified.Sec, Nsec: (now.Modified.Nsec + 1) % 1e9}
			return unix.UtimesNanoAt(at.dir, at.name, []unix.Timespec{{Nsec: unix.UTIME_OMIT}, later}, unix.AT_SYMLINK_NOFOLLOW)
		}) == nil
	}
	if !reliable {
		earlier = nil
	}
	to := bufio.NewWriter(list)
	encoder := gob.NewEncoder(to)
	err = cmp.Or(encoder.Encode(message{Key: zeros[:32]}), m.compare(earlier, func(_ place, now *entry, hidden bool) error {
		reliable = reliable && !hidden // a file system can round the time, and hard links share it
		return encoder.Encode(message{Entry: now})
	}), encoder.Encode(message{End: true}), to.Flush())
	return reliable, err
}

// compare visits each name of a regular file, with the size and the time of the copy, and the inode of the original.
func (m *Mirror) compare(earlier io.ReadSeeker, visit func(at place, now *entry, hidden bool) error) error {
	originals, err := readManifest(fromStart(m.manifest))
	old := &manifest{next: message{End: true}}
	if err == nil && earlier != nil {
		if _, err = earlier.Seek(0, io.SeekStart); err == nil {
			old, err = readManifest(bufio.NewReader(earlier))
		}
	}
	if err != nil {
		return err
	}
	err = walk(m.Path(), false, func(at place, e *entry, stat *unix.Stat_t) error {
		if stat.Mode&unix.S_IFMT != unix.S_IFREG {
			return nil
		}
		original, before := originals.entryAt(e.Path), old.entryAt(e.Path)
		if original == nil {
			return errDiffers
		}
		now := &entry{Path: e.Path, Size: stat.Size, Modified: stat.Mtim, Inode: original.Inode, Changed: original.Changed}
		return visit(at, now, before != nil && before.Size == now.Size && before.Modified == now.Modified &&
			(before.Inode == 0 || before.Inode != now.Inode || before.Changed != now.Changed))
	})
	return cmp.Or(old.err, originals.err, err)
}
