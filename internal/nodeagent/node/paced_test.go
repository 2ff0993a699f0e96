// SPDX-License-Identifier: Apache-2.0

package node

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"
)

func TestWritePaced(t *testing.T) {
	all := make([]byte, 2*writePart+1)
	_, _ = rand.NewChaCha8([32]byte{}).Read(all) // never fails
	for _, size := range []int{0, 1, writePart, len(all)} {
		for _, end := range []error{nil, io.ErrUnexpectedEOF} {
			file, err := os.Create(filepath.Join(t.TempDir(), "program"))
			if err != nil {
				t.Fatal(err)
			}
			var content io.Reader = bytes.NewReader(all[:size])
			if end != nil {
				content = io.MultiReader(content, iotest.ErrReader(end))
			}
			err = errors.Join(WritePaced(file, content, make([]byte, 1<<20)), file.Close())
			if got, _ := os.ReadFile(file.Name()); !errors.Is(err, end) || !bytes.Equal(got, all[:size]) {
				t.Errorf("%d bytes that end with %v: the file has %d, and the error is %v", size, end, len(got), err)
			}
		}
	}
}
