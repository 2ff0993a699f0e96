// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxUnpacked limits the unpacked size of an archive.
	maxUnpacked = 16 << 30
	// maxProgram limits one unpacked file.
	maxProgram = 2 << 30
)

// Unpack extracts files from a tar.gz archive into a directory, with the right to execute them. files
// maps paths in the archive to names below the directory. A plain program
// counts as an archive of itself. No file gets its name before all of them are complete.
func Unpack(archive, dir string, files map[string]string) error {
	if err := unpack(archive, dir, files); err != nil {
		return fmt.Errorf("unpack %s: %w", archive, err)
	}
	return nil
}

func unpack(archive, dir string, files map[string]string) error {
	source, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer source.Close()
	u := unpacking{dir: dir, wanted: map[string]string{}, linked: map[string]bool{}, unpacked: map[string]string{}}
	defer u.discard()
	for inside, name := range files {
		if !filepath.IsLocal(name) {
			return fmt.Errorf("%q is not a name below a directory", name)
		}
		u.wanted[path.Clean(inside)] = name
	}
	buffered := bufio.NewReaderSize(source, 1<<20)
	if magic, _ := buffered.Peek(2); string(magic) != "\x1f\x8b" {
		if name := filepath.Base(archive); u.wanted[name] != "" {
			if err := u.save(name, buffered); err != nil {
				return err
			}
		}
		return u.finish()
	}
	for {
		before := len(u.linked)
		if err := u.archive(buffered); err != nil {
			return err
		}
		if len(u.linked) == before {
			return u.finish()
		}
		// Hard links need files that precede them and were skipped.
		if _, err := source.Seek(0, io.SeekStart); err != nil {
			return err
		}
		buffered.Reset(source)
	}
}

// unpacking is the state of one call to Unpack. All keys are cleaned paths in the archive.
type unpacking struct {
	dir      string
	wanted   map[string]string // names below dir
	linked   map[string]bool   // files that were skipped before a hard link needed them
	unpacked map[string]string // temporary files
}

// archive extracts files from a tar.gz archive.
func (u *unpacking) archive(compressed io.Reader) error {
	unzipped, err := gzip.NewReader(compressed)
	if err != nil {
		return err
	}
	limited := &io.LimitedReader{R: unzipped, N: maxUnpacked}
	for entries := tar.NewReader(limited); !u.complete(); {
		header, err := entries.Next()
		if limited.N <= 0 {
			return fmt.Errorf("it expands to more than %d bytes", int64(maxUnpacked))
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		name := path.Clean(header.Name)
		if u.unpacked[name] != "" || (u.wanted[name] == "" && !u.linked[name]) {
			continue
		}
		if err := u.entry(name, header, entries); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (u *unpacking) complete() bool {
	for name := range u.wanted {
		if u.unpacked[name] == "" {
			return false
		}
	}
	return true
}

func (u *unpacking) entry(name string, header *tar.Header, content io.Reader) error {
	switch {
	case header.Typeflag == tar.TypeLink:
		return u.link(name, path.Clean(header.Linkname))
	case header.Typeflag != tar.TypeReg:
		return errors.New("it is not a regular file")
	case header.Size > maxProgram:
		return fmt.Errorf("it has %d bytes; the maximum is %d", header.Size, int64(maxProgram))
	}
	if err := checkSpace(filepath.Join(u.dir, "file"), header.Size); err != nil {
		return err
	}
	return u.save(name, content)
}

// save writes the content to a temporary file.
func (u *unpacking) save(name string, content io.Reader) error {
	file, err := os.CreateTemp(u.dir, ".unpack-*")
	if err != nil {
		return err
	}
	u.unpacked[name] = file.Name()
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Chmod(0o755), file.Close())
}

// link adds another name for a file of the archive. It never follows a path on this machine.
func (u *unpacking) link(name, target string) error {
	existing := u.unpacked[target]
	if existing == "" {
		u.linked[target] = true
		return nil
	}
	temporary := existing + "-" + strconv.Itoa(len(u.unpacked))
	if err := os.Link(existing, temporary); err != nil {
		return err
	}
	u.unpacked[name] = temporary
	return nil
}

// finish gives the files their names if none is missing.
func (u *unpacking) finish() error {
	var missing []string
	for name := range u.wanted {
		if u.unpacked[name] == "" {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		slices.Sort(missing)
		return fmt.Errorf("it lacks %s", strings.Join(missing, ", "))
	}
	for name, below := range u.wanted {
		final := filepath.Join(u.dir, below)
		if err := os.MkdirAll(filepath.Dir(final), 0o755); err != nil {
			return err
		}
		if err := os.Rename(u.unpacked[name], final); err != nil {
			return err
		}
		delete(u.unpacked, name)
	}
	return nil
}

// discard removes temporary files.
func (u *unpacking) discard() {
	for _, temporary := range u.unpacked {
		_ = os.Remove(temporary)
	}
}
