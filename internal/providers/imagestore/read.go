// SPDX-License-Identifier: Apache-2.0

package imagestore

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"github.com/ulikunitz/xz"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/system/files"
)

// maxEntries limits the files of an archive, and the manifests that its indexes lead to.
const maxEntries = 10000

var errNoArchive = errors.New("it is not an archive of images; make one with docker save, or in the OCI format")

// archive is an unpacked one. The names of its entries never reach the file system.
type archive struct {
	folder  Folder
	entries map[string]ocispec.Descriptor
	visited int
	images  []delivery.Image
	// platforms has each name of the archive, also if no machine can run its image.
	platforms map[string][]string
}

// Add reads an archive in Docker's or the OCI format in one pass, and returns its images. The caller holds the Store.
func (f Folder) Add(input io.Reader) ([]delivery.Image, error) {
	plain, err := decompress(input)
	if err != nil {
		return nil, fmt.Errorf("decompress it: %w", err)
	}
	defer plain.Close()
	a := &archive{folder: f, entries: map[string]ocispec.Descriptor{}, platforms: map[string][]string{}}
	if err := a.unpack(tar.NewReader(plain)); err != nil {
		return nil, err
	}
	// The checksum of a compressed stream follows the padding.
	if _, err := io.Copy(io.Discard, io.LimitReader(plain, 1<<20)); err != nil {
		return nil, damaged(err)
	}
	index, isOCI := a.entries[ocispec.ImageIndexFile]
	list, isDocker := a.entries["manifest.json"]
	if isOCI {
		err = a.readIndex(index.Digest)
	}
	if isDocker && err == nil && len(a.platforms) == 0 {
		err = a.readDockerList(list.Digest)
	}
	switch {
	case err != nil:
		return nil, damaged(err)
	case !isOCI && !isDocker:
		return nil, errNoArchive
	case len(a.platforms) == 0:
		return nil, errors.New("no image in it has a name with a tag; save it by its name, as in docker save app:1, or as oci-archive:FILE:app:1")
	}
	usable := delivery.Names(a.images)
	for _, name := range slices.Sorted(maps.Keys(a.platforms)) {
		if len(a.platforms[name]) == 0 {
			return nil, damaged(fmt.Errorf("parts of %s are missing", name))
		} else if !slices.Contains(usable, name) {
			return nil, fmt.Errorf("%s is for %.200q; machines need linux/amd64 or linux/arm64", name, strings.Join(a.platforms[name], ", "))
		}
	}
	return a.images, files.SyncDir(string(f))
}

func damaged(err error) error {
	return fmt.Errorf("it is incomplete or damaged (%w); save it again", err)
}

const gzipMagic, zstdMagic = "\x1f\x8b", "\x28\xb5\x2f\xfd"

func decompress(input io.Reader) (io.ReadCloser, error) {
	buffered := bufio.NewReaderSize(input, 1<<16)
	start, _ := buffered.Peek(6) // the next read meets the error again
	switch start := string(start); {
	case strings.HasPrefix(start, gzipMagic):
		return gzip.NewReader(buffered)
	case strings.HasPrefix(start, zstdMagic):
		decoder, err := zstd.NewReader(buffered)
		if err != nil {
			return nil, err
		}
		return decoder.IOReadCloser(), nil
	case start == "\xfd7zXZ\x00":
		decoder, err := xz.NewReader(buffered)
		return io.NopCloser(decoder), err
	case strings.HasPrefix(start, "BZh"):
		return io.NopCloser(bzip2.NewReader(buffered)), nil
	}
	return io.NopCloser(buffered), nil
}

// isImageEntry saves storing each file of another kind of archive, such as that of docker export.
var isImageEntry = regexp.MustCompile(`^blobs/|^[^/]+$|^[^/]+/layer\.tar`).MatchString

func (a *archive) unpack(reader *tar.Reader) error {
	// Docker links layers that an image has twice.
	links := map[string]string{}
	for count := 0; ; count++ {
		header, err := reader.Next()
		switch {
		case errors.Is(err, io.EOF):
			for name, target := range links {
				a.entries[name] = a.entries[target]
			}
			return nil
		case err != nil && count > 0:
			return damaged(err)
		case err != nil || count > maxEntries || len(header.Name)+len(header.Linkname) > 4096:
			return errNoArchive
		}
		switch name := path.Clean(header.Name); {
		case header.Typeflag == tar.TypeSymlink:
			links[name] = path.Join(path.Dir(name), header.Linkname)
		case header.Typeflag == tar.TypeLink:
			links[name] = path.Clean(header.Linkname)
		case header.Typeflag == tar.TypeReg && isImageEntry(name):
			if a.entries[name], err = a.store(reader, header.Size); errors.Is(err, io.ErrUnexpectedEOF) {
				return damaged(err)
			} else if err != nil {
				return err
			}
		}
	}
}

// store describes an entry as a layer, because Docker's format does not state their compression.
func (a *archive) store(content io.Reader, size int64) (entry ocispec.Descriptor, err error) {
	buffered := bufio.NewReader(content)
	entry = ocispec.Descriptor{MediaType: ocispec.MediaTypeImageLayer, Size: size}
	switch start, _ := buffered.Peek(4); {
	case bytes.HasPrefix(start, []byte(gzipMagic)):
		entry.MediaType = ocispec.MediaTypeImageLayerGzip
	case string(start) == zstdMagic:
		entry.MediaType = ocispec.MediaTypeImageLayerZstd
	}
	entry.Digest, err = a.folder.put(buffered, size)
	return entry, err
}
