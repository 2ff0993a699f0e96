// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// NetfilterCopy is the directory in the cache with the packet filter tools for kube-proxy's image in bundles. It is a base
// that has only these tools and BusyBox, or the whole base of node images.
type NetfilterCopy struct {
	Base
	whole bool
}

// OwnNetfilter returns the copy that only bundles use, which need not exist yet. Unlike a whole base, it needs no container.
func OwnNetfilter(cache, architecture string) NetfilterCopy {
	key := In(cache).key
	return NetfilterCopy{Base: Base{Dir: filepath.Join(cache, buildenv.BaseFolder, "netfilter-"+Suite+"-"+key+"-"+architecture), key: key}}
}

func (n NetfilterCopy) List() string { return filepath.Join(n.Dir, "packages.json") }

// FindNetfilter returns a copy that the cache has. The own one comes first, so that building a node image changes no bundle.
func FindNetfilter(cache, architecture string) (NetfilterCopy, bool) {
	candidates := []NetfilterCopy{OwnNetfilter(cache, architecture)}
	if architecture == runtime.GOARCH {
		candidates = append(candidates, NetfilterCopy{Base: In(cache), whole: true})
	}
	for _, n := range candidates {
		if _, err := os.Stat(n.List()); err == nil {
			return n, true
		}
	}
	return NetfilterCopy{}, false
}

// EnsureNetfilter downloads and extracts the tools if the cache lacks them. It uses the cache's lock as Ensure does.
func EnsureNetfilter(ctx context.Context, o buildenv.Options, cache, architecture string) error {
	exists := func() bool {
		_, found := FindNetfilter(cache, architecture)
		return found
	}
	return OwnNetfilter(cache, architecture).ensure(ctx, o, cache, exists, func(building Base) (err error) {
		done := o.Phase("Downloading Debian packages", strings.Join(netfilterPackages, ", "))
		if err = (NetfilterCopy{Base: building}).download(ctx, o, cache, architecture); err == nil {
			done("")
		}
		return err
	})
}

// download creates the files of an own copy.
func (n NetfilterCopy) download(ctx context.Context, o buildenv.Options, cache, architecture string) error {
	work := filepath.Join(n.Dir, "work")
	archive, err := debian.Open(ctx, debian.Options{Architecture: architecture, Work: work, Downloads: filepath.Join(cache, "debs"), Notice: o.Noticef})
	if err != nil {
		return err
	}
	sets, err := downloadPackages(ctx, archive, [3][]string{2: netfilterPackages}, work)
	if err != nil {
		return err
	}
	root := filepath.Join(work, "programs")
	owners, err := unpackPrograms(ctx, sets.programs, root)
	if err != nil {
		return err
	}
	if err := extractNetfilter(root, n.Netfilter()); err != nil {
		return err
	}
	if err := n.ExtractBusybox(root, sets.programs); err != nil {
		return err
	}
	packages, err := packagesOf(n.Netfilter(), owners)
	if err != nil {
		return err
	}
	list, err := json.MarshalIndent(map[string]any{"Suites": archive.Updates, "Node": packages}, "", "  ")
	if err != nil {
		return fmt.Errorf("encode package list: %w", err)
	}
	if err := os.WriteFile(n.List(), list, 0o644); err != nil {
		return fmt.Errorf("write package list: %w", err)
	}
	return os.RemoveAll(work)
}

// ToolPackages returns the packages of the tools and their libraries. In a whole base, dpkg's database has the package of each file.
func (n NetfilterCopy) ToolPackages() ([]Package, error) {
	packages, _, err := n.Packages()
	if err != nil || !n.whole {
		return packages, err
	}
	file, err := os.Open(n.RootFS())
	if err != nil {
		return nil, fmt.Errorf("read Debian base: %w", err)
	}
	defer file.Close()
	tree, err := readExport(file)
	if err != nil {
		return nil, fmt.Errorf("read Debian base %s: %w", n.RootFS(), err)
	}
	owners := map[string]Package{}
	for _, p := range packages {
		if p.Name == authoritiesPackage {
			owners[AuthoritiesFile] = p
		}
		info := dpkgDatabase + "/info/" + p.Name
		for name := range strings.Lines(tree.text(info+".list") + tree.text(info+":"+p.Architecture+".list")) {
			owners[mergedPath(strings.TrimSpace(name))] = p
		}
	}
	return packagesOf(n.Netfilter(), owners)
}
