// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

func TestPartsCanBeLeftOut(t *testing.T) {
	var plain, packed bytes.Buffer
	archive := tar.NewWriter(&plain)
	for i, size := range []int{smallestPart + 1, smallestPart, 10, smallestPart + 7} {
		_ = archive.WriteHeader(&tar.Header{Name: fmt.Sprint(i), Size: int64(size)})
		_, _ = archive.Write(bytes.Repeat([]byte{byte(i + 1)}, size))
	}
	archive.Close()
	var found []bundles.Part
	write := func(w io.Writer) error { _, err := w.Write(plain.Bytes()); return err }
	if err := compressedInParts(t.Context(), &found, write)(&packed); err != nil || len(found) != 3 {
		t.Fatalf("got %v, %v", found, err)
	}
	decoder, _ := zstd.NewReader(nil)
	defer decoder.Close()
	for _, part := range found {
		rest, err := decoder.DecodeAll(slices.Concat(packed.Bytes()[:part.Begin], packed.Bytes()[part.End:]), nil)
		content := plain.Bytes()[part.Offset:][:part.Size]
		if err != nil || !bytes.Equal(slices.Insert(rest, int(part.Offset), content...), plain.Bytes()) || fmt.Sprintf("%x", sha256.Sum256(content)) != part.SHA256 {
			t.Errorf("%+v does not complete the rest: %v", part, err)
		}
	}
	if compressedInParts(t.Context(), &found, func(io.Writer) error { return io.ErrShortWrite })(io.Discard) == nil {
		t.Error("an error of the archive is lost")
	}
}
