// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// Package is an entry of an index.
type Package struct {
	Name, Version, Architecture string

	essential bool
	priority  string
	// The relations stay text until they are needed, because images contain few of the packages.
	preDepends, depends, provides, conflicts, breaks string
	mirror, filename, sha256, size                   string
}

// maxIndexSize is ten times the size of Debian's index.
const maxIndexSize = 512 << 20

// readSuite returns the packages of a suite for an architecture.
func (h *host) readSuite(ctx context.Context, mirror, suite string, o Options) ([]*Package, error) {
	r, err := h.readRelease(ctx, mirror, suite)
	if err != nil {
		return nil, err
	}
	architectures := []string{o.Architecture}
	if r.separateAll {
		architectures = append(architectures, "all")
	}
	var packages []*Package
	for _, architecture := range architectures {
		text, err := h.readIndex(ctx, r, mirror+"/dists/"+suite, "main/binary-"+architecture+"/Packages", filepath.Join(o.Work, suite))
		if err != nil {
			return nil, err
		}
		packages = append(packages, parseIndex(text, mirror, o.Architecture)...)
	}
	return packages, nil
}

// readIndex returns an index from the first of its forms that the mirror has. file is temporary.
func (h *host) readIndex(ctx context.Context, r release, dir, name, file string) (string, error) {
	failure := fmt.Errorf("its release file has no SHA-256 checksum of %s", name)
	for _, form := range []string{".xz", ".gz", ""} {
		listed, ok := r.files[name+form]
		if !ok {
			continue
		}
		paths := []string{name + form}
		if r.byHash { // such a file stays while the mirror replaces the suite
			paths = []string{path.Dir(name) + "/by-hash/SHA256/" + listed.sha256, name + form}
		}
		for _, p := range paths {
			failure = h.client.Download(ctx, dir+"/"+p, "sha256:"+listed.sha256, listed.size, file)
			if failure == nil {
				return readCompressed(file, form, r.files[name].size)
			}
			// Some proxies and object stores refuse the paths that they do not know.
			if !releases.IsNotFound(failure) && p == name+form {
				return "", failure
			}
		}
	}
	return "", failure
}

// readCompressed returns the content of a file, and removes the file. size is 0 if it is unknown.
func readCompressed(name, form string, size int64) (string, error) {
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(name)
	defer file.Close()
	var text strings.Builder
	text.Grow(int(min(size, maxIndexSize)))
	content, err := decompress(file, form)
	if err == nil {
		_, err = io.Copy(&text, io.LimitReader(content, maxIndexSize+1))
	}
	if err == nil && text.Len() > maxIndexSize {
		err = fmt.Errorf("it has more than %d MiB", maxIndexSize>>20)
	}
	if err != nil {
		return "", fmt.Errorf("decompress its index: %w", err)
	}
	return text.String(), nil
}

// parseIndex returns the packages of an index that run on an architecture.
func parseIndex(text, mirror, architecture string) []*Package {
	var packages []*Package
	for s := range stanzas(text) {
		p := &Package{
			Name: s.field("Package"), Version: s.field("Version"), Architecture: s.field("Architecture"),
			essential: s.field("Essential") == "yes", priority: s.field("Priority"),
			preDepends: s.field("Pre-Depends"), depends: s.field("Depends"), provides: s.field("Provides"),
			conflicts: s.field("Conflicts"), breaks: s.field("Breaks"),
			mirror: mirror, filename: s.field("Filename"), sha256: s.field("SHA256"), size: s.field("Size"),
		}
		if p.Name != "" && (p.Architecture == architecture || p.Architecture == "all") {
			packages = append(packages, p)
		}
	}
	return packages
}

var nameAndVersion = regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]* [A-Za-z0-9][A-Za-z0-9+.~:_-]*$`)

// file returns the address, the checksum and the name of a package's file. The name is apt's, so that a cache that
// apt has filled stays in use.
func (p Package) file() (address string, checked checkedFile, name string, err error) {
	checked, ok := parseCheckedFile(p.sha256, p.size)
	relative := strings.TrimPrefix(p.filename, "./")
	if !ok || !nameAndVersion.MatchString(p.Name+" "+p.Version) || !fs.ValidPath(relative) {
		return "", checkedFile{}, "", errors.New("the index has no valid name, version, file name, size and SHA-256 checksum for it")
	}
	// Object stores read a plus sign in a path as a space.
	address = p.mirror + "/" + strings.NewReplacer("%", "%25", "+", "%2b", "?", "%3f", "#", "%23").Replace(relative)
	return address, checked, p.Name + "_" + strings.NewReplacer(":", "%3a", "_", "%5f").Replace(p.Version) + "_" + p.Architecture + ".deb", nil
}
