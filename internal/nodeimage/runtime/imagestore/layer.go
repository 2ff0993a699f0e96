// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/opencontainers/go-digest"
)

// layerInfo is the digest and the size in bytes of a layer's archive.
type layerInfo struct {
	digest digest.Digest
	size   int64
}

// describeLayer returns the digest and size of dir's archive without storing it.
func (s *imageStore) describeLayer(dir string) (layerInfo, error) {
	if known, ok := s.layers[dir]; ok {
		return known, nil
	}
	digester := digest.Canonical.Digester()
	counter := &countingWriter{next: digester.Hash()}
	if err := writeLayer(counter, dir); err != nil {
		return layerInfo{}, err
	}
	info := layerInfo{digest: digester.Digest(), size: counter.written}
	s.layers[dir] = info
	return info, nil
}

// writeLayer writes dir's archive. It is reproducible: files are sorted by name, and owner and time are fixed.
func writeLayer(w io.Writer, dir string) error {
	archive := tar.NewWriter(w)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		return addToArchive(archive, dir, path, entry)
	})
	if err == nil {
		err = archive.Close()
	}
	if err != nil {
		return fmt.Errorf("archive layer %s: %w", dir, err)
	}
	return nil
}

func addToArchive(archive *tar.Writer, dir, path string, entry fs.DirEntry) error {
	info, err := entry.Info()
	if err != nil {
		return err
	}
	var target string
	if info.Mode()&fs.ModeSymlink != 0 {
		if target, err = os.Readlink(path); err != nil {
			return err
		}
	}
	header, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	if header.Name, err = filepath.Rel(dir, path); err != nil {
		return err
	}
	header.Uid, header.Gid, header.Uname, header.Gname = 0, 0, "", ""
	header.ModTime, header.AccessTime, header.ChangeTime = time.Unix(0, 0), time.Time{}, time.Time{}
	if err := archive.WriteHeader(header); err != nil || !info.Mode().IsRegular() {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(archive, file)
	return err
}

type countingWriter struct {
	next    io.Writer
	written int64
}

func (w *countingWriter) Write(p []byte) (int, error) {
	n, err := w.next.Write(p)
	w.written += int64(n)
	return n, err
}

// linkTree copies the tree under from into the existing directory to. It uses hard links for files
// where the kernel allows them.
func linkTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == from {
			return err
		}
		relative, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		target := filepath.Join(to, relative)
		switch {
		case entry.IsDir():
			info, err := entry.Info()
			if err != nil {
				return err
			}
			if err := os.Mkdir(target, 0o755); err != nil {
				return err
			}
			// Mkdir applies the umask and ignores the sticky bit of /tmp.
			return os.Chmod(target, info.Mode())
		case entry.Type()&fs.ModeSymlink != 0:
			destination, err := os.Readlink(path)
			if err != nil {
				return err
			}
			return os.Symlink(destination, target)
		default:
			// The kernel may refuse links to files of other users, and root owns the Debian files.
			if err := os.Link(path, target); !errors.Is(err, fs.ErrPermission) {
				return err
			}
			return copyFile(path, target)
		}
	})
}

// copyFile copies a file and its mode.
func copyFile(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.WriteFile(to, data, 0o600); err != nil {
		return err
	}
	return os.Chmod(to, info.Mode())
}
