// SPDX-License-Identifier: Apache-2.0

// Package treecopy copies a folder to another machine, or to a Mirror, in passes, of which each sends only the changes (docs/adr/0098-moves-of-volumes.md).
//
// The receiver begins with its manifest: the files of its copy in the order of a walk, with a sum for each block. The sender answers with
// the next manifest, and adds the blocks that differ. Neither side keeps a manifest in memory, and neither follows a link.
package treecopy

import (
	"bufio"
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"encoding/gob"
	"errors"
	"fmt"
	"math/bits"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	blockSize = 16 << 10
	// chunkSize has one block for each bit of a mask.
	chunkSize = 64 * blockSize
	sumSize   = 16
	// separator sorts before all characters of names, so paths compare in the order of a walk.
	separator = "\x00"
)

// message has one field set. A manifest is a Key, entries with their chunks, and the End.
type message struct {
	Key   []byte
	Entry *entry
	Chunk *chunk
	End   bool
}

type entry struct {
	// Path has a separator before each name. It is empty for the top folder.
	Path           string
	Mode, UID, GID uint32
	Size           int64
	Device         uint64
	Modified       unix.Timespec
	// Target is that of a symbolic link, and SameAs the first Path of a file with hard links.
	Target, SameAs string
	Attributes     map[string]string
	// Inode and Changed prove in the next pass that nothing has changed. They are zero if they would not.
	Inode   uint64
	Changed unix.Timespec
	// Fresh and Same compare the entry with the receiver's: it has none of use, or an equal one.
	Fresh, Same bool
	// Clone names a file of a cloner, which has the content instead of chunks.
	Clone string
}

func (e *entry) is(kind uint32) bool { return e != nil && e.Mode&unix.S_IFMT == kind && e.SameAs == "" }

func (e *entry) failure(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("file %.200q: %w", "."+strings.ReplaceAll(e.Path, separator, "/"), err)
}

// chunk is a part of a file. Missing chunks are holes.
type chunk struct {
	Offset int64
	Length int
	// Filled marks the blocks that are no holes. The content of the Sent ones follows the message, except in a stored manifest.
	Filled, Sent uint64
	Sums         []byte
}

// runs calls do for each series of blocks in a mask, with its positions in the chunk.
func (c *chunk) runs(mask uint64, do func(from, to int) error) error {
	for mask != 0 {
		first := bits.TrailingZeros64(mask)
		end := first + bits.TrailingZeros64(^(mask >> first))
		if first*blockSize >= c.Length {
			break
		}
		if err := do(first*blockSize, min(end*blockSize, c.Length)); err != nil {
			return err
		}
		mask = mask >> end << end
	}
	return nil
}

// sum is nil for a hole.
func (c *chunk) sum(block int) []byte {
	if c == nil || c.Filled&(1<<block) == 0 || len(c.Sums) < (block+1)*sumSize {
		return nil
	}
	return c.Sums[block*sumSize:][:sumSize]
}

var zeros [blockSize]byte

// manifest reads messages, one ahead. After an error it is at its end.
type manifest struct {
	decoder *gob.Decoder
	key     []byte
	mac     cipher.AEAD
	next    message
	err     error
}

func readManifest(from *bufio.Reader) (*manifest, error) {
	m := &manifest{decoder: gob.NewDecoder(from)}
	m.advance()
	m.key = m.next.Key
	block, err := aes.NewCipher(m.key)
	if err == nil {
		m.mac, err = cipher.NewGCM(block)
	}
	m.advance()
	return m, cmp.Or(m.err, err)
}

// ErrInterrupted reports a stream that has ended early.
var ErrInterrupted = errors.New("the transfer was interrupted")

func (m *manifest) advance() {
	if m.next.End {
		return
	}
	m.next = message{}
	if err := m.decoder.Decode(&m.next); err != nil {
		m.next, m.err = message{End: true}, fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
}

// appendSum uses GMAC, which is ten times as fast as SHA-256. The application sees neither key nor sums, so it cannot construct a collision.
func (m *manifest) appendSum(sums, block []byte) []byte {
	return m.mac.Seal(sums, zeros[:12], nil, block)
}

// entryAt skips to a path; nil if the manifest lacks it.
func (m *manifest) entryAt(path string) *entry {
	for !m.next.End && (m.next.Entry == nil || m.next.Entry.Path < path) {
		m.advance()
	}
	found := m.next.Entry
	if found == nil || found.Path != path {
		return nil
	}
	m.advance()
	return found
}

// chunkAt skips to an offset in the last entry; nil for a hole.
func (m *manifest) chunkAt(offset int64) *chunk {
	for m.next.Chunk != nil && m.next.Chunk.Offset < offset {
		m.advance()
	}
	if found := m.next.Chunk; found != nil && found.Offset == offset {
		return found
	}
	return nil
}
