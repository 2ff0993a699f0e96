// SPDX-License-Identifier: Apache-2.0

package image

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

const (
	maxEntries = 500_000
	// maxLinks and maxPath are the limits of Linux.
	maxLinks, maxPath = 40, 4096
	whiteoutPrefix    = ".wh."
	opaqueWhiteout    = ".wh..wh..opq"
)

// tree is the file system of an image. Names and links exist only in memory, so none can lead to a file of this machine.
type tree struct {
	root *node
	// spool has the contents of all files, one after the other.
	spool          *os.File
	spooled        int64
	unpacked       int64
	layer, entries int
}

// node is a folder if it has children, else a symbolic link, a regular file or a device.
type node struct {
	children     map[string]*node
	link         string
	regular      bool
	offset, size int64
	// layer is the last one that has written the node or anything below it.
	layer int
}

func newTree(spool *os.File) *tree {
	return &tree{root: &node{children: map[string]*node{}}, spool: spool}
}

// find follows all links, and returns nil if there is no such node. With create, it adds missing folders for the current layer.
func (t *tree) find(name string, create bool) *node {
	trail, rest := []*node{t.root}, strings.Split(name, "/")
	for links := 0; len(rest) > 0; {
		here, part := trail[len(trail)-1], rest[0]
		rest = rest[1:]
		switch {
		case here.children == nil || links > maxLinks || len(trail) > maxPath:
			return nil
		case part == "" || part == ".":
			continue
		case part == "..":
			trail = trail[:max(1, len(trail)-1)]
			continue
		case here.children[part] == nil && create:
			t.entries++
			here.children[part] = &node{children: map[string]*node{}}
		}
		switch next := here.children[part]; {
		case next == nil:
			return nil
		case next.link != "":
			links++
			rest = append(strings.Split(next.link, "/"), rest...)
			if path.IsAbs(next.link) {
				trail = trail[:1]
			}
		default:
			if create {
				next.layer = t.layer
			}
			trail = append(trail, next)
		}
	}
	return trail[len(trail)-1]
}

func (t *tree) addLayer(from io.Reader) error {
	t.layer++
	for archive := tar.NewReader(from); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("layer %d is no tar archive: %w", t.layer, err)
		}
		t.entries++
		if t.entries > maxEntries || len(header.Name) > maxPath || len(header.Linkname) > maxPath {
			return errors.New("it has too many files, or too long names")
		}
		if err := t.count(header.Size + int64(len(header.Name)+len(header.Linkname))); err != nil {
			return err
		}
		if err := t.add(header, archive); err != nil {
			return err
		}
	}
}

func (t *tree) count(size int64) error {
	if size < 0 || size > maxBytes-t.unpacked {
		return tooLarge()
	}
	t.unpacked += size
	return nil
}

func (t *tree) add(header *tar.Header, content io.Reader) error {
	parent, name := path.Split(path.Clean("/" + header.Name))
	folder := t.find(parent, true)
	if folder == nil || folder.children == nil || name == "" {
		return nil
	}
	added := &node{}
	switch hidden, isWhiteout := strings.CutPrefix(name, whiteoutPrefix); {
	case name == opaqueWhiteout:
		for child := range folder.children {
			t.hide(folder, child)
		}
		return nil
	case isWhiteout:
		t.hide(folder, hidden)
		return nil
	case header.Typeflag == tar.TypeDir:
		added.children = map[string]*node{}
		if before := folder.children[name]; before != nil && before.children != nil {
			added = before
		}
	case header.Typeflag == tar.TypeSymlink:
		added.link = header.Linkname
	case header.Typeflag == tar.TypeLink:
		if original := t.find(header.Linkname, false); original != nil && original.regular {
			*added = *original
		}
	case header.Typeflag == tar.TypeReg || header.Typeflag == tar.TypeGNUSparse:
		size, err := io.Copy(t.spool, content)
		if err != nil {
			return err
		}
		added.regular, added.offset, added.size = true, t.spooled, size
		t.spooled += size
	}
	added.layer, folder.children[name] = t.layer, added
	return nil
}

// hide removes the part of an entry that lower layers have written.
func (t *tree) hide(folder *node, name string) {
	entry := folder.children[name]
	if entry == nil || entry.layer < t.layer {
		delete(folder.children, name)
		return
	}
	for child := range entry.children {
		t.hide(entry, child)
	}
}

func (t *tree) copyOut(file *node, target string, mode fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
		return err
	}
	to, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, io.NewSectionReader(t.spool, file.offset, file.size))
	return errors.Join(err, to.Sync(), to.Close())
}

// copyAll copies the regular files at and below an entry, except one.
func (t *tree) copyAll(entry *node, target string, except *node) error {
	if entry.regular && entry != except {
		// Hard links could multiply the size.
		if err := t.count(entry.size); err != nil {
			return err
		}
		return t.copyOut(entry, target, 0o600)
	}
	for name, child := range entry.children {
		if err := t.copyAll(child, filepath.Join(target, name), except); err != nil {
			return err
		}
	}
	return nil
}
