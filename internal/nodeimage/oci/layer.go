// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"archive/tar"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// Layer is one layer of an image.
type Layer struct {
	Path   string // an uncompressed tar archive, or a directory, which is packed to Path.tar
	Origin string // for the image's history
}

// plainLayer stays uncompressed. The library's own layers would compress a gigabyte twice, only for the engine to unpack it.
type plainLayer struct {
	path string
	sum  v1.Hash
	size int64
}

func (l plainLayer) Digest() (v1.Hash, error)             { return l.sum, nil }
func (l plainLayer) DiffID() (v1.Hash, error)             { return l.sum, nil }
func (l plainLayer) Size() (int64, error)                 { return l.size, nil }
func (l plainLayer) Compressed() (io.ReadCloser, error)   { return os.Open(l.path) }
func (l plainLayer) Uncompressed() (io.ReadCloser, error) { return os.Open(l.path) }
func (l plainLayer) MediaType() (types.MediaType, error)  { return types.DockerUncompressedLayer, nil }

func readLayer(path string) (v1.Layer, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		if err := pack(path); err != nil {
			return nil, fmt.Errorf("write layer: %w", err)
		}
		path += ".tar"
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	sum, size, err := v1.SHA256(file)
	return plainLayer{path, sum, size}, err
}

func pack(dir string) error {
	file, err := os.Create(dir + ".tar")
	if err != nil {
		return err
	}
	w := LayerWriter{Archive: tar.NewWriter(file), Dir: dir, Names: map[Inode]string{}}
	return cmp.Or(filepath.WalkDir(dir, w.Add), w.Archive.Close(), file.Close())
}

type Inode struct{ device, number uint64 }

// LayerWriter packs files reproducibly: they belong to root and have a fixed time. Hard links are preserved.
type LayerWriter struct {
	Archive *tar.Writer
	Dir     string
	Names   map[Inode]string // first path of each file with several hard links
}

func (w *LayerWriter) Add(path string, entry fs.DirEntry, err error) error {
	if err != nil || path == w.Dir {
		return err
	}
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
	if header.Name, err = filepath.Rel(w.Dir, path); err != nil {
		return err
	}
	if info.IsDir() {
		header.Name += "/"
	}
	header.Uname, header.Gname, header.Uid, header.Gid = "", "", 0, 0
	header.ModTime, header.AccessTime, header.ChangeTime = time.Unix(0, 0), time.Time{}, time.Time{}
	if stat := platform.InodeOf(info); info.Mode().IsRegular() && stat.Links > 1 {
		key := Inode{stat.Device, stat.Number}
		if first, ok := w.Names[key]; ok {
			header.Typeflag, header.Linkname, header.Size = tar.TypeLink, first, 0
		} else {
			w.Names[key] = header.Name
		}
	}
	if err := w.Archive.WriteHeader(header); err != nil || header.Typeflag != tar.TypeReg {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(w.Archive, file)
	return err
}
