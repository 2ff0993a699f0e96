// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// netfilterPackages contain the programs that kube-proxy runs, the files in /etc that they and CoreDNS read, and BusyBox.
var netfilterPackages = []string{"iptables", "nftables", "conntrack", "ipset", "netbase", authoritiesPackage, BusyboxPackage}

// programPackages contain the programs that are copied into other images.
var programPackages = append([]string{LoadBalancerPackage}, netfilterPackages...)

// ArchivedPackage is a downloaded package.
type ArchivedPackage struct {
	Package
	path  string // the .deb file
	files string // its files as a tar archive, if they are read outside the container
}

// packageSets are the downloaded packages by their use. They overlap.
type packageSets struct {
	essential []ArchivedPackage // of every Debian system, with their dependencies
	node      []ArchivedPackage // everything that nodes have
	programs  []ArchivedPackage // essential ones and programPackages with their dependencies
}

// wantedPackages returns the names from which the sets are resolved, in the order of packageSets.
func wantedPackages(archive *debian.Archive) [3][]string {
	// debootstrap also installs apt. usr-is-merged confirms the layout of mergedDirs.
	essential := append(archive.Essential(), "apt", "usr-is-merged")
	return [3][]string{essential, slices.Concat(essential, nodePackages), slices.Concat(essential, programPackages)}
}

// downloadPackages resolves the dependencies of the wanted packages and downloads the missing ones. It decompresses
// packages into work while others are still downloading.
func downloadPackages(ctx context.Context, archive *debian.Archive, wanted [3][]string, work string) (packageSets, error) {
	var resolved [3][]debian.Package
	for i, names := range wanted {
		var err error
		if resolved[i], err = archive.Resolve(names); err != nil {
			return packageSets{}, fmt.Errorf("resolve dependencies of Debian packages: %w\nA mirror is incomplete while it is updated; run this again later, or set %s to another mirror", err, debian.MirrorEnvironment)
		}
	}
	unpacked := slices.Concat(resolved[0], resolved[2])
	downloaded := map[string]*ArchivedPackage{}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(debian.ParallelDownloads)
	for i, p := range slices.Concat(unpacked, resolved[1]) {
		if downloaded[p.Name] != nil {
			continue
		}
		result := &ArchivedPackage{Package: Package{p.Name, p.Version, p.Architecture}}
		downloaded[p.Name] = result
		group.Go(func() (err error) {
			if err := ctx.Err(); err != nil {
				return err
			}
			if result.path, err = archive.Download(ctx, p); err != nil || i >= len(unpacked) {
				return err
			}
			result.files = filepath.Join(work, p.Name+".files.tar")
			return decompressPackage(result.path, result.files)
		})
	}
	if err := group.Wait(); err != nil {
		return packageSets{}, err
	}
	var sets [3][]ArchivedPackage
	for i, packages := range resolved {
		for _, p := range packages {
			sets[i] = append(sets[i], *downloaded[p.Name])
		}
	}
	return packageSets{essential: sets[0], node: sets[1], programs: sets[2]}, nil
}

// decompressPackage writes the files of a package as a tar archive.
func decompressPackage(deb, target string) error {
	input, err := os.Open(deb)
	if err != nil {
		return fmt.Errorf("read package: %w", err)
	}
	defer input.Close()
	content, err := debian.Files(input)
	if err != nil {
		return fmt.Errorf("read package %s: %w", deb, err)
	}
	output, err := os.Create(target)
	if err == nil {
		_, err = io.Copy(output, content)
		err = errors.Join(err, output.Close())
	}
	if err != nil {
		return fmt.Errorf("decompress package %s: %w", deb, err)
	}
	return nil
}
