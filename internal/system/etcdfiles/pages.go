// SPDX-License-Identifier: Apache-2.0

package etcdfiles

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
)

// The file format of bbolt, version 2. Its library maps the whole file into memory, and some damage ends the process in a way that
// cannot be recovered. The files here come from the clusters of all users.
const (
	boltMagic, boltVersion      = 0xED0CDAED, 2
	branchPage, leafPage        = 1, 2
	bucketElement               = 1
	pageHeader, elementSize     = 16, 16
	bucketHeader                = 16
	maxKeySize, maxDepth        = 32768, 32
	minPageSize                 = 1024
	revisionBucket, revisionKey = "key", 17
)

var little = binary.LittleEndian

// CheckSnapshot verifies the checksum at the end of a snapshot, and returns its revision. It also visits all pages and keys, because
// etcd computes the checksum while it sends, over a damaged database too.
func CheckSnapshot(file io.ReaderAt, size int64) (revision int64, err error) {
	size -= sha256.Size
	stated, sum := make([]byte, sha256.Size), sha256.New()
	if _, err := file.ReadAt(stated, size); err != nil {
		return 0, errors.New("it is incomplete")
	}
	if _, err := io.Copy(sum, io.NewSectionReader(file, 0, size)); err != nil {
		return 0, err
	}
	if !bytes.Equal(stated, sum.Sum(nil)) {
		return 0, errors.New("its checksum differs")
	}
	return checkDatabase(io.NewSectionReader(file, 0, size))
}

type database struct {
	file     *io.SectionReader
	pageSize int64
	visited  []bool
	// unread limits the work on a file whose elements overlap.
	unread   int64
	revision int64
}

// bucket is the state of the visit of one tree.
type bucket struct {
	name    string
	lastKey []byte
}

// checkFile checks a snapshot or the database of a member, before the libraries read it.
func checkFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	size, err := file.Seek(0, io.SeekEnd)
	if err == nil {
		_, err = checkDatabase(io.NewSectionReader(file, 0, size))
	}
	return err
}

// readMeta returns nil if there is no valid meta page at the offset.
func (d *database) readMeta(offset int64) []byte {
	meta, err := d.read(d.file, offset+pageHeader, 64)
	if err != nil {
		return nil
	}
	sum := fnv.New64a()
	sum.Write(meta[:56])
	if little.Uint32(meta) != boltMagic || little.Uint32(meta[4:]) != boltVersion || little.Uint64(meta[56:]) != sum.Sum64() {
		return nil
	}
	return meta
}

// checkDatabase starts at the meta page with the later transaction.
func checkDatabase(file *io.SectionReader) (revision int64, err error) {
	d := database{file: file, unread: 2 * file.Size()}
	meta := d.readMeta(0)
	if meta == nil || little.Uint32(meta[8:]) < minPageSize {
		return 0, errors.New("it has no valid header")
	}
	d.pageSize = int64(little.Uint32(meta[8:]))
	if second := d.readMeta(d.pageSize); second != nil && little.Uint64(second[48:]) > little.Uint64(meta[48:]) {
		meta = second
	}
	if little.Uint64(meta[40:]) > uint64(file.Size()/d.pageSize) {
		return 0, errors.New("it is incomplete")
	}
	d.visited = make([]bool, file.Size()/d.pageSize)
	if err := d.visitPage(little.Uint64(meta[16:]), &bucket{}, 0); err != nil {
		return 0, err
	}
	if d.revision <= 0 {
		return 0, errors.New("it contains no keys")
	}
	return d.revision, nil
}

func (d *database) read(from *io.SectionReader, offset, length int64) ([]byte, error) {
	d.unread -= length
	if d.unread < 0 || offset+length > from.Size() {
		return nil, errors.New("a page is shorter than its content")
	}
	content := make([]byte, length)
	_, err := io.ReadFull(io.NewSectionReader(from, offset, length), content)
	return content, err
}

func (d *database) visitPage(id uint64, in *bucket, depth int) error {
	if id < 2 || id >= uint64(len(d.visited)) {
		return fmt.Errorf("page %d does not exist", id)
	}
	header, err := d.read(d.file, int64(id)*d.pageSize, pageHeader)
	if err != nil {
		return err
	}
	pages := 1 + uint64(little.Uint32(header[12:]))
	if little.Uint64(header) != id || id+pages > uint64(len(d.visited)) {
		return fmt.Errorf("page %d has no valid header", id)
	}
	for i := id; i < id+pages; i++ {
		if d.visited[i] {
			return fmt.Errorf("page %d is used twice", i)
		}
		d.visited[i] = true
	}
	return d.visitElements(io.NewSectionReader(d.file, int64(id)*d.pageSize, int64(pages)*d.pageSize), in, depth)
}

func (d *database) visitElements(page *io.SectionReader, in *bucket, depth int) error {
	header, err := d.read(page, 0, pageHeader)
	if err != nil {
		return err
	}
	kind, count := little.Uint16(header[8:]), int64(little.Uint16(header[10:]))
	if kind != branchPage && kind != leafPage || depth > maxDepth {
		return fmt.Errorf("page %d is not part of a tree", little.Uint64(header))
	}
	elements, err := d.read(page, pageHeader, count*elementSize)
	for at := int64(0); err == nil && at < count*elementSize; at += elementSize {
		if kind == branchPage {
			err = d.visitPage(little.Uint64(elements[at+8:]), in, depth+1)
		} else {
			err = d.visitKey(page, pageHeader+at, elements[at:], in, depth)
		}
	}
	return err
}

func (d *database) visitKey(page *io.SectionReader, at int64, element []byte, in *bucket, depth int) error {
	start, keySize, valueSize := at+int64(little.Uint32(element[4:])), int64(little.Uint32(element[8:])), int64(little.Uint32(element[12:]))
	if keySize > maxKeySize || start+keySize+valueSize > page.Size() {
		return errors.New("a key is outside its page")
	}
	key, err := d.read(page, start, keySize)
	if err != nil {
		return err
	}
	if bytes.Compare(in.lastKey, key) >= 0 {
		return errors.New("its keys are out of order")
	}
	in.lastKey = key
	if in.name == revisionBucket {
		if len(key) < revisionKey || key[8] != '_' {
			return errors.New("a key is no revision")
		}
		d.revision = int64(binary.BigEndian.Uint64(key))
	}
	if little.Uint32(element)&bucketElement == 0 {
		return nil
	}
	value, inner := io.NewSectionReader(page, start+keySize, valueSize), &bucket{name: string(key)}
	header, err := d.read(value, 0, bucketHeader)
	if err != nil {
		return err
	}
	if root := little.Uint64(header); root != 0 {
		return d.visitPage(root, inner, depth+1)
	}
	// A small bucket has its page in the value.
	return d.visitElements(io.NewSectionReader(value, bucketHeader, valueSize-bucketHeader), inner, depth+1)
}
