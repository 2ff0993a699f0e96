// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"archive/tar"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

const archiveSuffix = ".tar.bz2"

// pack writes a folder as an archive in a compression that Go can only read.
func pack(folder, into string) error {
	output, err := exec.Command("tar", "--create", "--bzip2", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--file", into, "--directory", folder, ".").CombinedOutput()
	if err != nil {
		return fmt.Errorf("pack %s: %w\n%s", folder, err, output)
	}
	return nil
}

// unpack extracts an archive below an existing folder.
func unpack(archive, folder string) error {
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	into, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer into.Close()
	for entries := tar.NewReader(bzip2.NewReader(file)); ; {
		entry, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read %s: %w", archive, err)
		}
		if err := unpackOne(into, entry, entries); err != nil {
			return fmt.Errorf("unpack %s of %s: %w", entry.Name, archive, err)
		}
	}
}

func unpackOne(into *os.Root, entry *tar.Header, content io.Reader) error {
	name, mode := filepath.Clean(entry.Name), fs.FileMode(entry.Mode).Perm()
	switch entry.Typeflag {
	case tar.TypeDir:
		if name == "." {
			return nil
		}
		return into.Mkdir(name, mode)
	case tar.TypeReg:
		file, err := into.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, content)
		return errors.Join(err, file.Close())
	default:
		return fmt.Errorf("unexpected type %c in a data directory", entry.Typeflag)
	}
}
