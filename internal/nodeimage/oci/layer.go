// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// ownership selects the owners of a layer's files.
type ownership bool

const (
	// OwnedByRoot assigns all files to root, so that neither nodes nor digests depend on the user who
	// builds the image.
	OwnedByRoot ownership = false
	// keepOwners keeps the owners that Debian packages define.
	keepOwners ownership = true
)

// WriteLayer writes the tree under dir as an uncompressed tar archive, the format in which engines
// identify layers, and returns its digest ("sha256:<hex>"). The output is reproducible: files are
// sorted by name and have a fixed time. Hard links are preserved.
func WriteLayer(dir, path string, owners ownership) (digest string, err error) {
	file, err := os.Create(path)
	if err != nil {
		return "", fmt.Errorf("create layer: %w", err)
	}
	defer func() {
		if closeErr := file.Close(); err == nil && closeErr != nil {
			err = fmt.Errorf("write layer: %w", closeErr)
		}
	}()
	hash := sha256.New()
	w := LayerWriter{Archive: tar.NewWriter(io.MultiWriter(file, hash)), Dir: dir, Owners: owners, Names: map[Inode]string{}}
	if err := filepath.WalkDir(dir, w.Add); err != nil {
		return "", fmt.Errorf("write layer: %w", err)
	}
	if err := w.Archive.Close(); err != nil {
		return "", fmt.Errorf("write layer: %w", err)
	}
	return "sha256:" + hex.EncodeToString(hash.Sum(nil)), nil
}

type Inode struct{ device, number uint64 }

type LayerWriter struct {
	Archive *tar.Writer
	Dir     string
	Owners  ownership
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
	header.Uname, header.Gname = "", ""
	if w.Owners == OwnedByRoot {
		header.Uid, header.Gid = 0, 0
	}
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

// LayerDigest returns the digest of an existing layer archive.
func LayerDigest(path string) (string, error) {
	sum, err := filetree.Sum(path)
	if err != nil {
		return "", fmt.Errorf("read layer: %w", err)
	}
	return "sha256:" + sum, nil
}
