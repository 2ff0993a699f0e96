// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bufio"
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// pace is the most that one file adds to the disk's queue. Behind more, the etcd of a control plane would wait for its log.
const pace = 16 << 20

var errInvalid = errors.New("the source has sent an invalid description of it")

// writer makes the copy equal to the sender's messages, and stores them as the next manifest.
type writer struct {
	*manifest
	content io.Reader
	kept    *gob.Encoder
	top     place
	buffer  []byte
	// clones is the folder of a Mirror's cloner, and empty for another machine.
	clones  string
	unpaced bool
}

func (w writer) writeTree(from *bufio.Reader, work string, next io.Writer) error {
	folder, err := os.Open(work)
	if err != nil {
		return err
	}
	defer folder.Close()
	kept := bufio.NewWriterSize(next, 64<<10)
	w.content, w.kept, w.top, w.buffer = from, gob.NewEncoder(kept), place{int(folder.Fd()), Data}, make([]byte, chunkSize)
	if w.manifest, err = readManifest(from); err != nil {
		return err
	}
	if !w.next.Entry.is(unix.S_IFDIR) || w.next.Entry.Path != "" {
		return errInvalid
	}
	if err := cmp.Or(w.kept.Encode(message{Key: w.key}), w.write(w.top, true)); err != nil || !w.next.End {
		return cmp.Or(err, errInvalid)
	}
	return cmp.Or(w.accept(), kept.Flush())
}

// accept stores the next message, and reads another.
func (w *writer) accept() error {
	err := w.kept.Encode(w.next)
	w.advance()
	return cmp.Or(err, w.err)
}

// write handles the next entry with its content.
func (w *writer) write(at place, exists bool) error {
	e := w.next.Entry
	err := w.accept()
	if err == nil && e.is(unix.S_IFDIR) {
		return w.writeFolder(at, e)
	}
	if err == nil && exists && e.Fresh {
		err = os.RemoveAll(at.path())
	}
	switch {
	case err != nil:
	case e.Same:
		for err == nil && w.next.Chunk != nil {
			w.next.Chunk.Sent = 0
			err = w.accept()
		}
		return err
	case e.SameAs != "":
		return e.failure(link(w.top, strings.Split(e.SameAs, separator)[1:], at))
	case e.Clone != "" && w.clones != "":
		err = placeClone(filepath.Join(w.clones, e.Clone), at)
	case e.is(unix.S_IFREG):
		return e.failure(w.writeFile(at, e))
	case e.is(unix.S_IFLNK):
		err = unix.Symlinkat(e.Target, at.dir, at.name)
	default:
		err = unix.Mknodat(at.dir, at.name, e.Mode&unix.S_IFMT, int(e.Device))
	}
	if err == nil {
		err = at.writeDetails(e)
	}
	return e.failure(err)
}

func isName(name string) bool {
	return name != "" && name != "." && name != ".." && !strings.ContainsAny(name, "/"+separator)
}

func link(from place, names []string, to place) error {
	if len(names) == 0 {
		return unix.Linkat(from.dir, from.name, to.dir, to.name, 0)
	}
	if !isName(names[0]) {
		return errInvalid
	}
	dir, err := from.open(unix.O_DIRECTORY)
	if err != nil {
		return err
	}
	defer closeFile(dir)
	return link(place{dir, names[0]}, names[1:], to)
}

func (w *writer) writeFolder(at place, e *entry) error {
	folder, present, err := at.openFolder()
	if err != nil {
		_ = unix.Unlinkat(at.dir, at.name, 0) // it is missing, or of another kind
		if err = unix.Mkdirat(at.dir, at.name, 0o700); err == nil {
			folder, _, err = at.openFolder()
		}
	}
	if err != nil {
		return e.failure(err)
	}
	defer folder.Close()
	dir, prefix := int(folder.Fd()), e.Path+separator
	remove := func(names []string) (err error) {
		for _, name := range names {
			err = cmp.Or(err, os.RemoveAll(place{dir, name}.path()))
		}
		return e.failure(err)
	}
	for w.next.Entry != nil && strings.HasPrefix(w.next.Entry.Path, prefix) {
		name := w.next.Entry.Path[len(prefix):]
		if !isName(name) {
			return e.failure(errInvalid)
		}
		before, exists := slices.BinarySearch(present, name)
		if err := cmp.Or(remove(present[:before]), w.write(place{dir, name}, exists)); err != nil {
			return err
		}
		present = present[before:]
		if exists {
			present = present[1:]
		}
	}
	return cmp.Or(remove(present), e.failure(at.writeDetails(e)))
}

func (w *writer) writeFile(at place, e *entry) error {
	open, flags := at.openRegular, unix.O_WRONLY
	if e.Fresh {
		open, flags = at.open, flags|unix.O_CREAT|unix.O_EXCL
	}
	file, err := open(flags)
	if err != nil {
		return err
	}
	defer closeFile(file)
	if err := w.writeContent(file, e); err != nil {
		return err
	}
	return at.writeFileDetails(file, e)
}

func (w *writer) writeContent(file int, e *entry) (err error) {
	var filled, queued int64
	holeUpTo := func(end int64) error {
		if e.Fresh || end <= filled {
			return nil
		}
		return unix.Fallocate(file, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, filled, end-filled)
	}
	for err == nil && w.next.Chunk != nil {
		c := w.next.Chunk
		if c.Length > chunkSize {
			return errInvalid
		}
		err = cmp.Or(c.runs(c.Filled, func(from, to int) error {
			err := holeUpTo(c.Offset + int64(from))
			filled = c.Offset + int64(to)
			return err
		}), c.runs(c.Sent, func(from, to int) error {
			queued += int64(to - from)
			return w.copyBlocks(file, w.buffer[from:to], c.Offset+int64(from))
		}))
		if queued >= pace && !w.unpaced {
			// The wait reports a failed write only once. Other errors mean that the file system lacks the call.
			failed := unix.SyncFileRange(file, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE)
			queued = 0
			if errors.Is(failed, unix.EIO) || errors.Is(failed, unix.ENOSPC) {
				return failed
			}
		}
		if err == nil {
			err = w.accept()
		}
	}
	if err != nil || e.Fresh && filled == e.Size {
		return err
	}
	return cmp.Or(unix.Ftruncate(file, e.Size), holeUpTo(e.Size))
}

func (w *writer) copyBlocks(file int, data []byte, offset int64) error {
	if _, err := io.ReadFull(w.content, data); err != nil {
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	for len(data) > 0 {
		count, err := unix.Pwrite(file, data, offset)
		if err != nil {
			return err
		}
		data, offset = data[count:], offset+int64(count)
	}
	return nil
}
