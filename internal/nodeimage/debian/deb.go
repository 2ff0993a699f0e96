// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/ulikunitz/xz"
)

// Files returns the tar archive with the files of a package in the format of deb(5).
func Files(deb io.Reader) (io.Reader, error) {
	const magic = "!<arch>\n"
	var header [60]byte
	if _, err := io.ReadFull(deb, header[:len(magic)]); err != nil || string(header[:len(magic)]) != magic {
		return nil, errors.New("it is no Debian package")
	}
	for {
		if _, err := io.ReadFull(deb, header[:]); err != nil {
			return nil, fmt.Errorf("find its files: %w", err)
		}
		name := strings.TrimRight(string(header[:16]), " /")
		size, err := strconv.ParseUint(strings.TrimSpace(string(header[48:58])), 10, 63)
		if err != nil || string(header[58:]) != "`\n" {
			return nil, fmt.Errorf("its member %q has a damaged header", name)
		}
		if form, found := strings.CutPrefix(name, "data.tar"); found {
			return decompress(io.LimitReader(deb, int64(size)), form)
		}
		// Members start at even offsets.
		if _, err := io.CopyN(io.Discard, deb, int64(size+size%2)); err != nil {
			return nil, fmt.Errorf("find its files: %w", err)
		}
	}
}

// decompress reads the form that the suffix of a file name states.
func decompress(content io.Reader, form string) (io.Reader, error) {
	switch form {
	case "":
		return content, nil
	case ".gz":
		return gzip.NewReader(content)
	case ".xz":
		return xz.NewReader(bufio.NewReaderSize(content, 64<<10)) // it reads single bytes
	}
	return nil, fmt.Errorf("its compression %q is not supported, only .xz and .gz", form)
}
