// SPDX-License-Identifier: Apache-2.0

package image

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/klauspost/compress/zstd"
)

// maxBytes limits an image, both packed and unpacked. Tests lower it.
var maxBytes int64 = 2 << 30

// systemFolders of an image belong to its base, and not to its program.
var systemFolders = strings.Fields("bin boot dev etc home lib lib32 lib64 libx32 media mnt opt proc root run sbin srv sys tmp usr var")

// Extract writes a program of the image to the new file target. The other files of its working directory, such as the CRDs of Azure Service
// Operator, go to the folder data, which exists only if there are any. After an error, the caller removes both.
func (i Image) Extract(ctx context.Context, program, target, data string, progress func(done, total int64)) error {
	spool, err := os.CreateTemp(filepath.Dir(target), "layers")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(spool.Name()) }() // the caller removes the folder anyway
	defer spool.Close()
	return withImage(ctx, i.Pinned(), func(_ v1.Hash, build v1.Image, config v1.Config) error {
		files := newTree(spool)
		if err := download(build, files, progress); err != nil {
			return err
		}
		found := findProgram(files, program, config)
		if found == nil {
			return fmt.Errorf("it has no program %s; check that it is the image of this provider", program)
		}
		if err := files.copyOut(found, target, 0o700); err != nil {
			return err
		}
		folder := files.find(config.WorkingDir, false)
		if folder == nil {
			return nil
		}
		for name, entry := range folder.children {
			if folder != files.root || !slices.Contains(systemFolders, name) {
				err = errors.Join(err, files.copyAll(entry, filepath.Join(data, name), found))
			}
		}
		return err
	})
}

// findProgram searches as a container runtime does. It returns nil if there is no such file.
func findProgram(files *tree, program string, config v1.Config) *node {
	folders := []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}
	for _, variable := range config.Env {
		if value, found := strings.CutPrefix(variable, "PATH="); found {
			folders = strings.Split(value, ":")
		}
	}
	if path.IsAbs(program) {
		folders = []string{"/"}
	} else if strings.Contains(program, "/") {
		folders = []string{config.WorkingDir}
	}
	for _, folder := range folders {
		if found := files.find(folder+"/"+program, false); found != nil && found.regular {
			return found
		}
	}
	return nil
}

func download(build v1.Image, files *tree, progress func(done, total int64)) error {
	manifest, err := build.Manifest()
	if err != nil {
		return err
	}
	received := &counter{report: progress}
	for _, layer := range manifest.Layers {
		if layer.Size < 0 || layer.Size > maxBytes-received.total {
			return tooLarge()
		}
		received.total += layer.Size
	}
	for _, one := range manifest.Layers {
		layer, err := build.LayerByDigest(one.Digest)
		if err != nil {
			return err
		}
		packed, err := layer.Compressed()
		if err != nil {
			return err
		}
		received.from = packed
		err = unpack(received, files)
		// The digest is verified at the end of the layer, and a wrong one explains any other error.
		_, broken := io.Copy(io.Discard, received)
		_ = packed.Close()
		if broken != nil {
			return fmt.Errorf("the download broke off: %w; try again", broken)
		} else if err != nil {
			return err
		}
	}
	return nil
}

func tooLarge() error {
	return fmt.Errorf("it is larger than %d MiB; give its program with --program", maxBytes>>20)
}

// unpack recognizes the compression by the content, because media types are often wrong.
func unpack(packed io.Reader, files *tree) error {
	from := bufio.NewReaderSize(packed, 1<<16)
	start, _ := from.Peek(4) // the next read has the same error
	switch {
	case bytes.HasPrefix(start, []byte{0x1f, 0x8b}):
		unpacked, err := gzip.NewReader(from)
		if err != nil {
			return err
		}
		return files.addLayer(unpacked)
	case bytes.Equal(start, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		unpacked, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(1<<27))
		if err != nil {
			return err
		}
		defer unpacked.Close()
		return files.addLayer(unpacked)
	}
	return files.addLayer(from)
}

// counter reports the received bytes, and repeats the first error.
type counter struct {
	from        io.Reader
	done, total int64
	report      func(done, total int64)
	err         error
}

func (c *counter) Read(into []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.from.Read(into)
	c.done += int64(n)
	c.report(c.done, c.total)
	if !errors.Is(err, io.EOF) {
		c.err = err
	}
	return n, err
}
