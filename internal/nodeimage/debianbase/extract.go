// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
)

const (
	// protocolsFile has the names, such as tcp, that kube-proxy passes to ipset.
	protocolsFile = "etc/protocols"

	authoritiesPackage = "ca-certificates"
	authoritiesFolder  = "usr/share/ca-certificates/mozilla"
	AuthoritiesFile    = "etc/ssl/certs/ca-certificates.crt"
)

// joinAuthorities writes the file of public certificate authorities, which their package creates only when it is installed.
func joinAuthorities(root, dir string) error {
	entries, err := os.ReadDir(filepath.Join(root, authoritiesFolder))
	if err != nil {
		return err
	}
	var all []byte
	for _, entry := range entries {
		one, err := os.ReadFile(filepath.Join(root, authoritiesFolder, entry.Name()))
		if err != nil {
			return err
		}
		all = append(append(all, one...), '\n')
	}
	return filetree.WriteFile(dir, AuthoritiesFile, all, 0o644)
}

// extractNetfilter copies the packet filter tools from the base for kube-proxy's image.
func extractNetfilter(root, dir string) error {
	programs := []string{"usr/sbin/xtables-nft-multi", "usr/sbin/xtables-legacy-multi", "usr/sbin/nft", "usr/sbin/conntrack", "usr/sbin/ipset"}
	if err := copyPrograms(root, dir, programs, []string{"xtables"}); err != nil {
		return fmt.Errorf("copy netfilter tools: %w", err)
	}
	if err := errors.Join(filetree.Copy(filepath.Join(root, protocolsFile), filepath.Join(dir, protocolsFile)), joinAuthorities(root, dir)); err != nil {
		return fmt.Errorf("copy files of /etc: %w", err)
	}
	for _, family := range []string{"iptables", "ip6tables"} {
		for _, suffix := range []string{"", "-save", "-restore"} {
			for infix, target := range map[string]string{"": "xtables-nft-multi", "-nft": "xtables-nft-multi", "-legacy": "xtables-legacy-multi"} {
				link := filepath.Join(dir, "usr/sbin", family+infix+suffix)
				if err := os.Symlink(target, link); err != nil {
					return fmt.Errorf("link netfilter tools: %w", err)
				}
			}
		}
	}
	return nil
}

// extractPrograms copies the programs of downloaded packages for other images. root is a directory for
// temporary files. It returns the packages in the load balancer's image.
func extractPrograms(ctx context.Context, packages []ArchivedPackage, root, netfilter, loadBalancer string) ([]Package, error) {
	owners, err := unpackPrograms(ctx, packages, root)
	if err != nil {
		return nil, err
	}
	if err := extractNetfilter(root, netfilter); err != nil {
		return nil, err
	}
	if err := copyPrograms(root, loadBalancer, []string{"usr/sbin/haproxy"}, nil); err != nil {
		return nil, fmt.Errorf("copy load balancer: %w", err)
	}
	return packagesOf(loadBalancer, owners)
}

// packagesOf returns the packages of the files in a directory, sorted by name.
func packagesOf(dir string, owners map[string]Package) ([]Package, error) {
	found := map[string]Package{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		p, ok := owners[strings.TrimPrefix(path, dir+"/")]
		if !ok {
			return fmt.Errorf("no package has %s", path)
		}
		found[p.Name] = p
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("find packages of programs: %w", err)
	}
	return slices.SortedFunc(maps.Values(found), func(a, b Package) int { return strings.Compare(a.Name, b.Name) }), nil
}

// copyPrograms creates in dir a small root file system that can run the given programs of root. It
// contains the programs, the given plugin directories and all shared libraries that they need.
func copyPrograms(root, dir string, programs, plugins []string) error {
	for _, sub := range []string{"usr/lib", "usr/lib64", "usr/sbin", "usr/bin"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o755); err != nil {
			return err
		}
	}
	for _, merged := range []string{"lib", "lib64", "sbin", "bin"} {
		if err := os.Symlink("usr/"+merged, filepath.Join(dir, merged)); err != nil {
			return err
		}
	}
	c := programCopier{root: root, dir: dir, done: map[string]bool{}}
	libraries, err := filepath.Glob(filepath.Join(root, "usr/lib/*-linux-gnu*"))
	if err != nil {
		return err
	}
	for _, found := range libraries {
		c.libraryDirs = append(c.libraryDirs, "usr/lib/"+filepath.Base(found))
	}
	c.libraryDirs = append(c.libraryDirs, "usr/lib", "usr/lib64")
	for _, program := range programs {
		if err := c.copy(program); err != nil {
			return err
		}
	}
	for _, plugin := range plugins {
		matches, err := filepath.Glob(filepath.Join(root, "usr/lib/*-linux-gnu*", plugin, "*.so"))
		if err != nil {
			return err
		}
		for _, match := range matches {
			relative, err := filepath.Rel(root, match)
			if err != nil {
				return err
			}
			if err := c.copy(relative); err != nil {
				return err
			}
		}
	}
	return nil
}

// programCopier copies ELF files and the libraries that they need.
type programCopier struct {
	root, dir   string
	libraryDirs []string
	done        map[string]bool
}

// copy copies a file, given by its path relative to the root. It replaces a symbolic link by a copy of
// its target, because the dynamic linker looks libraries up by the link's name.
func (c *programCopier) copy(path string) error {
	if c.done[path] {
		return nil
	}
	c.done[path] = true
	if err := filetree.Copy(filepath.Join(c.root, path), filepath.Join(c.dir, path)); err != nil {
		return err
	}
	file, err := elf.Open(filepath.Join(c.root, path))
	if err != nil {
		return fmt.Errorf("read program %s: %w", path, err)
	}
	defer file.Close()
	for _, segment := range file.Progs {
		if segment.Type != elf.PT_INTERP {
			continue
		}
		name, err := io.ReadAll(segment.Open())
		if err != nil {
			return fmt.Errorf("read interpreter of %s: %w", path, err)
		}
		// "/lib64/ld-linux-x86-64.so.2\0": /lib64 is a link to usr/lib64.
		if err := c.copy("usr" + string(name[:len(name)-1])); err != nil {
			return err
		}
	}
	needed, err := file.ImportedLibraries()
	if err != nil {
		return fmt.Errorf("read libraries of %s: %w", path, err)
	}
	for _, name := range needed {
		found, err := c.findLibrary(name)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := c.copy(found); err != nil {
			return err
		}
	}
	return nil
}

func (c *programCopier) findLibrary(name string) (string, error) {
	for _, dir := range c.libraryDirs {
		if _, err := os.Stat(filepath.Join(c.root, dir, name)); err == nil {
			return filepath.Join(dir, name), nil
		}
	}
	return "", fmt.Errorf("needs library %s, which is in none of %v", name, c.libraryDirs)
}
