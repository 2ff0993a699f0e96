// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"archive/tar"
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

// smallestPart leaves libraries and other small files together, where they compress better.
const smallestPart = 2_000_000

// compressedInParts is compressed for a tar archive, with a frame of its own for each large file. Any reader of zstd joins the frames.
func compressedInParts(ctx context.Context, found *[]bundles.Part, write func(io.Writer) error) func(io.Writer) error {
	return func(w io.Writer) error {
		packed := &countingWriter{next: interruptibleWriter{ctx, w}}
		encoder, err := zstd.NewWriter(packed)
		if err != nil {
			return err
		}
		endFrame := func() (int64, error) {
			err := encoder.Close()
			encoder.Reset(packed)
			return packed.count, err
		}
		content, source := io.Pipe()
		defer content.Close()
		go func() { _ = source.CloseWithError(write(source)) }()
		plain := &countingWriter{next: encoder}
		for archive := tar.NewReader(io.TeeReader(bufio.NewReader(content), plain)); err == nil; {
			var header *tar.Header
			if header, err = archive.Next(); err != nil || header.Size < smallestPart {
				continue
			}
			offset, hash := plain.count, sha256.New()
			begin, beginErr := endFrame()
			_, copyErr := io.Copy(hash, archive)
			end, endErr := endFrame()
			file := bundles.File{Size: header.Size, SHA256: hex.EncodeToString(hash.Sum(nil))}
			*found, err = append(*found, bundles.Part{File: file, Offset: offset, Begin: begin, End: end}), cmp.Or(beginErr, copyErr, endErr)
		}
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return cmp.Or(err, encoder.Close())
	}
}

type countingWriter struct {
	next  io.Writer
	count int64
}

func (w *countingWriter) Write(data []byte) (int, error) {
	w.count += int64(len(data))
	return w.next.Write(data)
}
