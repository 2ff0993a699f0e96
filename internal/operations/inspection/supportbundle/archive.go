// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/files"
)

// Name returns the name of the archive without its extension, and of the folder in it.
func Name(now time.Time) string { return "slipway-support-" + now.UTC().Format("20060102-150405") }

// CheckFile finds mistakes in the path before the collection.
func CheckFile(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s exists; choose another --output-file", path)
	}
	trial, err := os.CreateTemp(filepath.Dir(path), ".slipway-*")
	if err != nil {
		return fmt.Errorf("cannot write %s: %s; choose another --output-file", path, operations.InnermostText(err))
	}
	return errors.Join(trial.Close(), os.Remove(trial.Name()))
}

// Write writes a whole archive or none, and returns its size.
func (b Bundle) Write(path string, now time.Time) (int, error) {
	var packed bytes.Buffer
	compressor := gzip.NewWriter(&packed)
	archive := tar.NewWriter(compressor)
	for _, name := range slices.Sorted(maps.Keys(b.Files)) {
		header := &tar.Header{Name: Name(now) + "/" + name, Mode: 0o600, Size: int64(len(b.Files[name])), ModTime: now.Truncate(time.Second)}
		if err := archive.WriteHeader(header); err != nil {
			return 0, err
		}
		if _, err := io.WriteString(archive, b.Files[name]); err != nil {
			return 0, err
		}
	}
	if err := errors.Join(archive.Close(), compressor.Close()); err != nil {
		return 0, err
	}
	return packed.Len(), files.Replace(path, packed.Bytes(), 0o600)
}

var unsafeInName = regexp.MustCompile(`^\.|[^\w.-]`)

// fileName joins names from a server so that they stay in the archive's folder on every system.
func fileName(elements ...string) string {
	for at, element := range elements {
		elements[at] = unsafeInName.ReplaceAllString(cmp.Or(element, "_"), "_")
	}
	return strings.Join(elements, "/")
}
