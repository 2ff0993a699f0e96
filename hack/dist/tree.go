// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// file is a file in a package: its content, or the file on this machine that contains it.
type file struct {
	content    []byte
	source     string
	executable bool
}

// tree contains the files of a package by their path, without the directories above them.
type tree map[string]file

// addFolder adds the files below a folder of this machine.
func (t tree) addFolder(at, folder string) error {
	return filepath.WalkDir(folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if !entry.Type().IsRegular() {
			return fmt.Errorf("%s is no regular file; packages contain no others", name)
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(folder, name)
		if err != nil {
			return err
		}
		t[path.Join(at, filepath.ToSlash(relative))] = file{source: name, executable: info.Mode()&0o111 != 0}
		return nil
	})
}

// open returns the content of a file and its size.
func (f file) open() (io.ReadCloser, int64, error) {
	if f.source == "" {
		return io.NopCloser(bytes.NewReader(f.content)), int64(len(f.content)), nil
	}
	source, err := os.Open(f.source)
	if err != nil {
		return nil, 0, err
	}
	info, err := source.Stat()
	if err != nil {
		_ = source.Close()
		return nil, 0, err
	}
	return source, info.Size(), nil
}

// folders returns the directories above the files, parents first.
func (t tree) folders() []string {
	found := map[string]bool{}
	for name := range t {
		for folder := path.Dir(name); folder != "."; folder = path.Dir(folder) {
			found[folder] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// writeTar writes the tree as a compressed tar archive. It depends on names, contents and the date only: the
// order is fixed, and root owns everything. prefix precedes each path; Debian's packages use "./".
func (t tree) writeTar(to io.Writer, prefix string, date time.Time) error {
	compressed := gzip.NewWriter(to)
	archive := tar.NewWriter(compressed)
	header := func(name string, kind byte, mode, size int64) *tar.Header {
		return &tar.Header{
			Typeflag: kind, Name: name, Mode: mode, Size: size, ModTime: date, Uname: "root", Gname: "root", Format: tar.FormatGNU,
		}
	}
	folders := t.folders()
	if strings.HasSuffix(prefix, "/") {
		folders = append([]string{""}, folders...)
	}
	for _, folder := range folders {
		if err := archive.WriteHeader(header(strings.TrimSuffix(prefix+folder, "/")+"/", tar.TypeDir, 0o755, 0)); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t)) {
		content, size, err := t[name].open()
		if err != nil {
			return err
		}
		mode := int64(0o644)
		if t[name].executable {
			mode = 0o755
		}
		if err = archive.WriteHeader(header(prefix+name, tar.TypeReg, mode, size)); err == nil {
			_, err = io.Copy(archive, content)
		}
		_ = content.Close()
		if err != nil {
			return fmt.Errorf("add %s: %w", name, err)
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return compressed.Close()
}

// writeZip is like writeTar, without modes and owners.
func (t tree) writeZip(to io.Writer, date time.Time) error {
	archive := zip.NewWriter(to)
	for _, name := range slices.Sorted(maps.Keys(t)) {
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: date.UTC()})
		if err != nil {
			return err
		}
		content, _, err := t[name].open()
		if err != nil {
			return err
		}
		_, err = io.Copy(entry, content)
		if err := errors.Join(err, content.Close()); err != nil {
			return fmt.Errorf("add %s: %w", name, err)
		}
	}
	return archive.Close()
}

// compress returns data in gzip's format, without a name and time.
func compress(data []byte) ([]byte, error) {
	var buffer bytes.Buffer
	writer, err := gzip.NewWriterLevel(&buffer, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err := writer.Write(data); err != nil {
		return nil, err
	}
	if err := writer.Close(); err != nil {
		return nil, err
	}
	return buffer.Bytes(), nil
}
