// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// debianPackage is a binary package in the format of deb(5).
type debianPackage struct {
	// fields are the lines of the control file without Installed-Size and Description.
	fields []string
	// description is the summary, and further lines that start with a space.
	description string
	// scripts are maintainer scripts, such as postinst.
	scripts map[string]string
	files   tree
	date    time.Time
}

// write writes the package: an ar archive with the format's version, a control archive and a data archive.
func (p debianPackage) write(to *os.File) error {
	control, err := p.control()
	if err != nil {
		return err
	}
	var controlArchive bytes.Buffer
	if err := control.writeTar(&controlArchive, "./", p.date); err != nil {
		return err
	}
	if _, err := to.WriteString("!<arch>\n"); err != nil {
		return err
	}
	for _, member := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{"debian-binary", func(w io.Writer) error { _, err := io.WriteString(w, "2.0\n"); return err }},
		{"control.tar.gz", func(w io.Writer) error { _, err := controlArchive.WriteTo(w); return err }},
		{"data.tar.gz", func(w io.Writer) error { return p.files.writeTar(w, "./", p.date) }},
	} {
		if err := p.writeMember(to, member.name, member.write); err != nil {
			return fmt.Errorf("write %s: %w", member.name, err)
		}
	}
	return nil
}

// writeMember appends a member to the ar archive. Its header contains the size, which is known afterwards.
func (p debianPackage) writeMember(to *os.File, name string, write func(io.Writer) error) error {
	const headerSize = 60
	start, err := to.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if _, err := to.Write(make([]byte, headerSize)); err != nil {
		return err
	}
	if err := write(to); err != nil {
		return err
	}
	end, err := to.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	size := end - start - headerSize
	if size%2 == 1 { // members start at even offsets
		if _, err := to.WriteString("\n"); err != nil {
			return err
		}
	}
	header := fmt.Sprintf("%-16s%-12d%-6d%-6d%-8s%-10d`\n", name, p.date.Unix(), 0, 0, "100644", size)
	if len(header) != headerSize {
		return fmt.Errorf("the header of %d bytes does not fit the format", len(header))
	}
	_, err = to.WriteAt([]byte(header), start)
	return err
}

// control returns the files of the control archive.
func (p debianPackage) control() (tree, error) {
	var sums strings.Builder
	var size int64
	for _, name := range slices.Sorted(maps.Keys(p.files)) {
		content, _, err := p.files[name].open()
		if err != nil {
			return nil, err
		}
		sum := md5.New()
		read, err := io.Copy(sum, content)
		_ = content.Close()
		if err != nil {
			return nil, err
		}
		size += (read + 1023) / 1024
		fmt.Fprintf(&sums, "%x  %s\n", sum.Sum(nil), name)
	}
	size += int64(len(p.files.folders()))
	fields := append(slices.Clone(p.fields), fmt.Sprintf("Installed-Size: %d", size), "Description: "+p.description)
	files := tree{
		"control": {content: []byte(strings.Join(fields, "\n") + "\n")},
		"md5sums": {content: []byte(sums.String())},
	}
	for name, script := range p.scripts {
		files[name] = file{content: []byte(script), executable: true}
	}
	return files, nil
}
