// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/gob"
	"errors"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Data is the name of the copy in the receiver's folder.
const Data = "data"

// Receive runs one pass into a folder of its own, which nothing else may change. It returns when the copy is on the disk and verified.
func Receive(peer io.ReadWriter, work string) error {
	top, stored := filepath.Join(work, Data), filepath.Join(work, "manifest")
	old, err := takeManifest(stored, top)
	if err != nil {
		return err
	}
	defer old.Close()
	go func() { _, _ = io.Copy(peer, old) }() // the sender notices a missing end
	next, err := os.Create(stored + ".next")
	if err != nil {
		return err
	}
	defer next.Close()
	if err := (writer{}).writeTree(bufio.NewReaderSize(peer, 64<<10), work, next); err != nil {
		return err
	}
	synced := make(chan error)
	go func() { synced <- unix.Syncfs(int(next.Fd())) }() // it reports the failed writes since that file was opened
	if err := cmp.Or(verify(top, io.NewSectionReader(next, 0, math.MaxInt64)), <-synced); err != nil {
		return err
	}
	return os.Rename(next.Name(), stored)
}

// takeManifest removes the manifest from the disk, because an interrupted pass makes it wrong. The next one then reads the copy instead.
func takeManifest(path, top string) (*os.File, error) {
	if _, err := os.Stat(path); err != nil {
		if err := describeCopy(path+".next", top); err != nil {
			return nil, err
		}
		path += ".next"
	}
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	file, err := os.Open(path)
	return file, cmp.Or(err, os.Remove(path), folder.Sync())
}

func describeCopy(path, top string) error {
	var empty bytes.Buffer
	encoder := gob.NewEncoder(&empty)
	if err := cmp.Or(encoder.Encode(message{Key: []byte(rand.Text() + rand.Text())[:32]}), encoder.Encode(message{End: true}),
		os.MkdirAll(top, 0o700)); err != nil {
		return err
	}
	none, err := readManifest(bufio.NewReader(&empty))
	if err != nil {
		return err
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	to := bufio.NewWriter(file)
	s := sender{old: none, encoder: gob.NewEncoder(to), progress: &Progress{}}
	return cmp.Or(s.run(top, false), to.Flush(), file.Close())
}

var errDiffers = errors.New("its copy differs; check the disk and the file system of the target")

// verify walks the copy again. It compares each entry with the manifest, and reads the blocks that this pass has written.
func verify(top string, stored io.Reader) error {
	m, err := readManifest(bufio.NewReaderSize(stored, 64<<10))
	if err != nil {
		return err
	}
	buffer := make([]byte, chunkSize)
	err = walk(top, false, func(at place, got *entry, _ *unix.Stat_t) error {
		want := m.next.Entry
		m.advance()
		var err error
		switch {
		case want == nil:
			return errDiffers
		case want.Same:
			got.Attributes = want.Attributes
		case got.is(unix.S_IFREG):
			err = verifyFile(at, got, m, buffer)
		default:
			err = at.readDetails(got)
		}
		for err == nil && m.next.Chunk != nil {
			m.advance()
		}
		if err == nil && !equal(got, want) {
			return errDiffers
		}
		return err
	})
	if err == nil && m.next.Entry != nil {
		return m.next.Entry.failure(errDiffers)
	}
	return cmp.Or(m.err, err)
}

// equal leaves out the time, which file systems round.
func equal(a, b *entry) bool {
	return a.Path == b.Path && a.SameAs == b.SameAs && (a.SameAs != "" || a.Mode == b.Mode && a.UID == b.UID && a.GID == b.GID && a.Size == b.Size &&
		a.Device == b.Device && a.Target == b.Target && maps.Equal(a.Attributes, b.Attributes))
}

// verifyFile reads the details of a file into its entry, and compares the blocks that have been sent.
func verifyFile(at place, e *entry, m *manifest, buffer []byte) error {
	file, err := at.open(unix.O_RDONLY)
	if err != nil {
		return err
	}
	defer closeFile(file)
	for err = at.readFileDetails(file, e); err == nil && m.next.Chunk != nil; m.advance() {
		c := m.next.Chunk
		err = c.runs(c.Sent, func(from, to int) error {
			err := readAt(file, buffer[from:to], c.Offset+int64(from))
			for ; err == nil && from < to; from += blockSize {
				if !bytes.Equal(m.appendSum(nil, buffer[from:min(from+blockSize, to)]), c.sum(from/blockSize)) {
					return errDiffers
				}
			}
			return err
		})
	}
	return err
}
