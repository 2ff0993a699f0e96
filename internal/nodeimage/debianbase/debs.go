// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// mergedDirs returns the directories of the root that are links into /usr. Packages of this Debian
// release contain some files under both paths.
func mergedDirs(architecture string) []string {
	dirs := []string{"bin", "lib", "sbin"}
	if architecture == "amd64" {
		dirs = append(dirs, "lib32", "lib64", "libx32")
	}
	return dirs
}

// mergedPath returns the path of a packaged file in a system with merged directories, relative to the
// root. It serves all architectures, because amd64 has the merged directories of all.
func mergedPath(name string) string {
	name = strings.TrimPrefix(path.Clean("/"+name), "/")
	if first, _, _ := strings.Cut(name, "/"); slices.Contains(mergedDirs("amd64"), first) {
		return "usr/" + name
	}
	return name
}

// readFiles calls add for each file of a package.
func (p ArchivedPackage) readFiles(ctx context.Context, add func(*tar.Header, io.Reader) error) error {
	file, err := os.Open(p.files)
	if err != nil {
		return fmt.Errorf("read package %s: %w", p.path, err)
	}
	defer file.Close()
	for archive := tar.NewReader(file); ctx.Err() == nil; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = add(header, archive)
		}
		if err != nil {
			return fmt.Errorf("read package %s: %w", p.path, err)
		}
	}
	return ctx.Err()
}

// Paths in the container that installs the base.
const (
	installDir    = "slipway"
	essentialDebs = installDir + "/essential"
	otherDebs     = installDir + "/other"
	installScript = installDir + "/install"
)

// writeInstallLayer writes the file system of the container that installs the base: the unpacked
// essential packages, with which dpkg can run, all packages, and the script.
func writeInstallLayer(ctx context.Context, sets packageSets, file string) (err error) {
	output, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("create layer: %w", err)
	}
	defer func() {
		if closeErr := output.Close(); err == nil && closeErr != nil {
			err = fmt.Errorf("write layer: %w", closeErr)
		}
	}()
	w := installLayer{archive: tar.NewWriter(output), directories: map[string]bool{}}
	for _, dir := range mergedDirs(runtime.GOARCH) {
		if err := errors.Join(w.directory("usr/"+dir), w.link(dir, "usr/"+dir)); err != nil {
			return fmt.Errorf("write layer: %w", err)
		}
	}
	for _, p := range sets.essential {
		if err := p.readFiles(ctx, w.unpack); err != nil {
			return err
		}
	}
	if err := errors.Join(w.directory(installDir), w.directory(essentialDebs), w.directory(otherDebs), w.file(installScript, installBase, 0o755)); err != nil {
		return fmt.Errorf("write layer: %w", err)
	}
	for _, p := range sets.node {
		dir := otherDebs
		if slices.ContainsFunc(sets.essential, func(e ArchivedPackage) bool { return e.Name == p.Name }) {
			dir = essentialDebs
		}
		data, err := os.ReadFile(p.path)
		if err == nil {
			err = w.file(dir+"/"+p.Name+".deb", data, 0o644)
		}
		if err != nil {
			return fmt.Errorf("write layer: %w", err)
		}
	}
	if err := w.archive.Close(); err != nil {
		return fmt.Errorf("write layer: %w", err)
	}
	return nil
}

// installLayer writes the layer of the container that installs the base.
type installLayer struct {
	archive     *tar.Writer
	directories map[string]bool // written ones, because engines refuse duplicates
}

func (w installLayer) directory(name string) error {
	w.directories[name] = true
	return w.archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755, ModTime: time.Unix(0, 0)})
}

func (w installLayer) link(name, target string) error {
	return w.archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: target, Mode: 0o777, ModTime: time.Unix(0, 0)})
}

func (w installLayer) file(name string, data []byte, mode int64) error {
	header := &tar.Header{Typeflag: tar.TypeReg, Name: name, Size: int64(len(data)), Mode: mode, ModTime: time.Unix(0, 0)}
	if err := w.archive.WriteHeader(header); err != nil {
		return err
	}
	_, err := w.archive.Write(data)
	return err
}

// unpack adds a file of a package.
func (w installLayer) unpack(header *tar.Header, content io.Reader) error {
	name := mergedPath(header.Name)
	if name == "" {
		return nil
	}
	if header.Typeflag == tar.TypeDir {
		if w.directories[name] {
			return nil
		}
		w.directories[name] = true
		name += "/"
	}
	header.Name, header.Format = name, tar.FormatUnknown
	if header.Typeflag == tar.TypeLink {
		header.Linkname = mergedPath(header.Linkname)
	}
	if err := w.archive.WriteHeader(header); err != nil {
		return err
	}
	_, err := io.Copy(w.archive, content)
	return err
}

// isForImages reports whether the small images can need a file of a package.
func isForImages(name string) bool {
	library := strings.HasPrefix(name, "usr/lib") && strings.Contains(path.Base(name), ".so")
	return library || strings.HasPrefix(name, "usr/sbin/") || path.Dir(name) == authoritiesFolder ||
		slices.Contains([]string{protocolsFile, BusyboxProgram, BusyboxCopyright}, name)
}

// unpackPrograms writes the programs and shared libraries of packages to a directory and returns the
// package of each file, by its path in the directory.
func unpackPrograms(ctx context.Context, packages []ArchivedPackage, dir string) (owners map[string]Package, err error) {
	owners = map[string]Package{}
	for _, p := range packages {
		if p.Name == authoritiesPackage {
			owners[AuthoritiesFile] = p.Package
		}
		err := p.readFiles(ctx, func(header *tar.Header, content io.Reader) error {
			name := mergedPath(header.Name)
			if !isForImages(name) {
				return nil
			}
			target := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
				return err
			}
			switch header.Typeflag {
			case tar.TypeReg:
				owners[name] = p.Package
				file, err := os.OpenFile(target, os.O_CREATE|os.O_EXCL|os.O_WRONLY, os.FileMode(header.Mode).Perm())
				if err != nil {
					return err
				}
				_, err = io.Copy(file, content)
				return errors.Join(err, file.Close())
			case tar.TypeSymlink:
				owners[name] = p.Package
				link := header.Linkname
				if path.IsAbs(link) { // in the system, not on this host
					if link, err = filepath.Rel(path.Dir(name), mergedPath(link)); err != nil {
						return err
					}
				}
				return os.Symlink(link, target)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return owners, nil
}
