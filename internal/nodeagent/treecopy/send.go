// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/gob"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Progress counts the bytes of a pass, also while it runs.
type Progress struct{ Compared, Sent atomic.Int64 }

type sender struct {
	old     *manifest
	encoder *gob.Encoder
	// content gets the blocks; nil for a manifest alone.
	content  io.Writer
	settled  time.Time
	buffer   []byte
	progress *Progress
	// clones is nil for another machine.
	clones *cloner
}

// Send runs one pass. Nothing may write to the folder during the last one.
func Send(peer io.ReadWriter, top string, last bool, progress *Progress) (err error) {
	from, to := bufio.NewReader(peer), bufio.NewWriterSize(peer, 64<<10)
	s := sender{encoder: gob.NewEncoder(to), content: to, progress: progress}
	if !last {
		if s.settled, err = Settle(top); err != nil {
			return err
		}
	}
	if s.old, err = readManifest(from); err != nil {
		return err
	}
	if err := cmp.Or(s.run(top, !last), to.Flush()); err != nil {
		return err
	}
	// To close with unread data would reset the connection, and could drop the end of the pass.
	_, err = io.Copy(io.Discard, from)
	return err
}

func (s *sender) run(top string, live bool) error {
	s.buffer = make([]byte, chunkSize)
	if err := cmp.Or(s.encoder.Encode(message{Key: s.old.key}), walk(top, live, s.visit)); err != nil || s.old.err != nil {
		return cmp.Or(s.old.err, err)
	}
	return s.encoder.Encode(message{End: true})
}

func (s *sender) visit(at place, e *entry, stat *unix.Stat_t) error {
	old := s.old.entryAt(e.Path)
	e.Fresh = !e.is(unix.S_IFREG) || !old.is(unix.S_IFREG)
	if !e.Fresh && old.Inode == stat.Ino && old.Changed == stat.Ctim && old.Size == e.Size {
		return s.repeat(old)
	}
	if e.Mode&unix.S_IFMT == unix.S_IFREG && time.Unix(stat.Ctim.Unix()).Before(s.settled) {
		e.Inode, e.Changed = stat.Ino, stat.Ctim
	}
	if !e.is(unix.S_IFREG) {
		if err := at.readDetails(e); err != nil {
			return err
		}
		return s.encoder.Encode(message{Entry: e})
	}
	file, err := at.openRegular(unix.O_RDONLY)
	if err != nil {
		return err
	}
	defer closeFile(file)
	if err := at.readFileDetails(file, e); err != nil {
		return err
	}
	if e.Clone, err = s.clones.clone(file, e); err != nil {
		return err
	}
	if err := s.encoder.Encode(message{Entry: e}); err != nil || e.Clone != "" {
		return err
	}
	return s.sendChunks(file, e.Size, stat.Blocks*512 < stat.Size)
}

func (s *sender) repeat(old *entry) error {
	old.Fresh, old.Same = false, true
	err := s.encoder.Encode(message{Entry: old})
	for ; err == nil && s.old.next.Chunk != nil; s.old.advance() {
		s.old.next.Chunk.Sent = 0
		s.progress.Compared.Add(int64(s.old.next.Chunk.Length))
		err = s.encoder.Encode(s.old.next)
	}
	return err
}

// sendChunks keeps the zeros of a file without holes, with which a database reserves its space.
func (s *sender) sendChunks(file int, size int64, sparse bool) error {
	for offset := int64(0); offset < size; offset += chunkSize {
		if sparse {
			if next, err := unix.Seek(file, offset, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) || next >= size {
				break
			} else if err == nil {
				offset = next - next%chunkSize
			}
		}
		data := s.buffer[:min(chunkSize, size-offset)]
		if err := readAt(file, data, offset); err != nil {
			return err
		}
		c := s.compare(offset, data, sparse)
		s.progress.Compared.Add(int64(len(data)))
		err := cmp.Or(s.encoder.Encode(message{Chunk: c}), c.runs(c.Sent, func(from, to int) error {
			s.progress.Sent.Add(int64(to - from))
			_, err := s.content.Write(data[from:to])
			return err
		}))
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *sender) compare(offset int64, data []byte, sparse bool) *chunk {
	c, old := &chunk{Offset: offset, Length: len(data), Sums: make([]byte, 0, (len(data)/blockSize+1)*sumSize)}, s.old.chunkAt(offset)
	for i := 0; i*blockSize < len(data); i++ {
		block := data[i*blockSize : min((i+1)*blockSize, len(data))]
		c.Sums = s.old.appendSum(c.Sums, block)
		if sparse && bytes.Equal(block, zeros[:len(block)]) {
			continue
		}
		c.Filled |= 1 << i
		if s.content != nil && !bytes.Equal(c.sum(i), old.sum(i)) {
			c.Sent |= 1 << i
		}
	}
	return c
}

// readAt fills up with zeros if the file has shrunk.
func readAt(file int, data []byte, offset int64) error {
	for len(data) > 0 {
		count, err := unix.Pread(file, data, offset)
		if count <= 0 {
			clear(data)
			return err
		}
		data, offset = data[count:], offset+int64(count)
	}
	return nil
}
