// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"
)

// exportedTree is the file system of an exported container. Changes affect only the layer, not the archive.
type exportedTree struct {
	file  *os.File
	files map[string]exportedFile // by path relative to the root, without a slash at the end
}

type exportedFile struct {
	header tar.Header
	// source is the path of the content. It differs from the file's own path for hard links and moved
	// files.
	source string
	offset int64 // of the content in the archive
}

// readExport lists the files of an archive, which it keeps open.
func readExport(file *os.File) (*exportedTree, error) {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	tree := &exportedTree{file: file, files: map[string]exportedFile{}}
	for archive := tar.NewReader(file); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return tree, nil
		}
		if err != nil {
			return nil, err
		}
		name := strings.TrimPrefix(path.Clean("/"+header.Name), "/")
		if name == "" {
			continue
		}
		entry := exportedFile{header: *header, source: name}
		if entry.offset, err = file.Seek(0, io.SeekCurrent); err != nil {
			return nil, err
		}
		if header.Typeflag == tar.TypeLink {
			target, ok := tree.files[strings.TrimPrefix(path.Clean("/"+header.Linkname), "/")]
			if !ok {
				return nil, fmt.Errorf("%s is a link to %s, which does not exist", header.Name, header.Linkname)
			}
			entry = target
		}
		tree.files[name] = entry
	}
}

func (t *exportedTree) close() { _ = t.file.Close() }

// packages returns the list that the installation has written.
func (t *exportedTree) packages() []Package {
	return parsePackages(t.text(installDir + "/packages"))
}

// text returns the content of a file, or "" if it cannot be read.
func (t *exportedTree) text(name string) string {
	file := t.files[name]
	text := make([]byte, file.header.Size)
	if _, err := t.file.ReadAt(text, file.offset); err != nil {
		return ""
	}
	return string(text)
}

// remove removes a file, or a directory and everything in it.
func (t *exportedTree) remove(name string) {
	maps.DeleteFunc(t.files, func(other string, _ exportedFile) bool {
		return other == name || strings.HasPrefix(other, name+"/")
	})
}

// move moves a directory.
func (t *exportedTree) move(from, to string) {
	for name, entry := range maps.Clone(t.files) {
		if name == from || strings.HasPrefix(name, from+"/") {
			delete(t.files, name)
			t.files[to+strings.TrimPrefix(name, from)] = entry
		}
	}
}

func (t *exportedTree) addDirectory(name string) {
	if _, ok := t.files[name]; !ok {
		t.files[name] = exportedFile{header: tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}, source: name}
	}
}

func (t *exportedTree) addLink(name, target string) {
	t.files[name] = exportedFile{header: tar.Header{Typeflag: tar.TypeSymlink, Linkname: target, Mode: 0o777}, source: name}
}

func (t *exportedTree) addEmpty(name string, mode int64) {
	t.files[name] = exportedFile{header: tar.Header{Typeflag: tar.TypeReg, Mode: mode}, source: name}
}

// write writes the tree as a layer: reproducible, like oci.LayerWriter, and with the owners of the files.
func (t *exportedTree) write(file string) (err error) {
	output, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("create layer: %w", err)
	}
	defer func() {
		if closeErr := output.Close(); err == nil && closeErr != nil {
			err = fmt.Errorf("write layer: %w", closeErr)
		}
	}()
	archive := tar.NewWriter(output)
	written := map[string]string{} // first path of each content
	// A directory comes before its files, and those before its siblings.
	names := slices.SortedFunc(maps.Keys(t.files), func(a, b string) int {
		return strings.Compare(strings.ReplaceAll(a, "/", "\x00"), strings.ReplaceAll(b, "/", "\x00"))
	})
	for _, name := range names {
		entry := t.files[name]
		header := tar.Header{
			Typeflag: entry.header.Typeflag, Name: name, Linkname: entry.header.Linkname, Size: entry.header.Size,
			Mode: entry.header.Mode & 0o7777, Uid: entry.header.Uid, Gid: entry.header.Gid, ModTime: time.Unix(0, 0),
		}
		for key, value := range entry.header.PAXRecords {
			if strings.HasPrefix(key, "SCHILY.xattr.") { // file capabilities
				if header.PAXRecords == nil {
					header.PAXRecords = map[string]string{}
				}
				header.PAXRecords[key] = value
			}
		}
		switch first, ok := written[entry.source]; {
		case header.Typeflag == tar.TypeDir:
			header.Name += "/"
		case header.Typeflag == tar.TypeReg && ok:
			header.Typeflag, header.Linkname, header.Size = tar.TypeLink, first, 0
		default:
			written[entry.source] = name
		}
		if err := archive.WriteHeader(&header); err != nil {
			return fmt.Errorf("write layer: %w", err)
		}
		if header.Typeflag == tar.TypeReg {
			if _, err := io.Copy(archive, io.NewSectionReader(t.file, entry.offset, header.Size)); err != nil {
				return fmt.Errorf("write layer: %w", err)
			}
		}
	}
	if err := archive.Close(); err != nil {
		return fmt.Errorf("write layer: %w", err)
	}
	return nil
}
