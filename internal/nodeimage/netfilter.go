// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// netfilterCopy is the directory in the cache with the packet filter tools for kube-proxy's image in bundles. It is a base
// that has only these tools and BusyBox, or the whole base of node images.
type netfilterCopy struct {
	base
	whole bool
}

// ownNetfilter returns the copy that only bundles use, which need not exist yet. Unlike a whole base, it needs no container.
func ownNetfilter(cache, architecture string) netfilterCopy {
	key := baseFor(cache).key
	return netfilterCopy{base: base{dir: filepath.Join(cache, baseFolder, "netfilter-"+debianSuite+"-"+key+"-"+architecture), key: key}}
}

func (n netfilterCopy) list() string { return filepath.Join(n.dir, "packages.json") }

// findNetfilter returns a copy that the cache has. The own one comes first, so that building a node image changes no bundle.
func findNetfilter(cache, architecture string) (netfilterCopy, bool) {
	candidates := []netfilterCopy{ownNetfilter(cache, architecture)}
	if architecture == runtime.GOARCH {
		candidates = append(candidates, netfilterCopy{base: baseFor(cache), whole: true})
	}
	for _, n := range candidates {
		if _, err := os.Stat(n.list()); err == nil {
			return n, true
		}
	}
	return netfilterCopy{}, false
}

// ensureNetfilter downloads and extracts the tools if the cache lacks them. The caller holds the cache's lock.
func ensureNetfilter(ctx context.Context, o Options, cache, architecture string) error {
	own := ownNetfilter(cache, architecture)
	if _, found := findNetfilter(cache, architecture); found && !o.mustRebuild(own.dir) {
		return nil
	}
	done := o.phase("Downloading Debian packages", strings.Join(netfilterPackages, ", "))
	dir, err := makeUnfinished(own.dir)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := (netfilterCopy{base: base{dir: dir}}).download(ctx, o, cache, architecture); err != nil {
		return err
	}
	if err := replaceDir(dir, own.dir); err != nil {
		return err
	}
	o.markRebuilt(own.dir)
	done("")
	return nil
}

// download creates the files of an own copy.
func (n netfilterCopy) download(ctx context.Context, o Options, cache, architecture string) error {
	work := filepath.Join(n.dir, "work")
	archive, err := debian.Open(ctx, debian.Options{Architecture: architecture, Work: work, Downloads: filepath.Join(cache, "debs"), Notice: o.notice})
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
	if err := extractNetfilter(root, n.netfilter()); err != nil {
		return err
	}
	if err := n.extractBusybox(root, sets.programs); err != nil {
		return err
	}
	packages, err := packagesOf(n.netfilter(), owners)
	if err != nil {
		return err
	}
	list, err := json.MarshalIndent(map[string]any{"Suites": archive.Updates, "Node": packages}, "", "  ")
	if err != nil {
		return fmt.Errorf("encode package list: %w", err)
	}
	if err := os.WriteFile(n.list(), list, 0o644); err != nil {
		return fmt.Errorf("write package list: %w", err)
	}
	return os.RemoveAll(work)
}

// toolPackages returns the packages of the tools and their libraries. In a whole base, dpkg's database has the package of each file.
func (n netfilterCopy) toolPackages() ([]debianPackage, error) {
	packages, _, err := n.packages()
	if err != nil || !n.whole {
		return packages, err
	}
	file, err := os.Open(n.rootfs())
	if err != nil {
		return nil, fmt.Errorf("read Debian base: %w", err)
	}
	defer file.Close()
	tree, err := readExport(file)
	if err != nil {
		return nil, fmt.Errorf("read Debian base %s: %w", n.rootfs(), err)
	}
	owners := map[string]debianPackage{}
	for _, p := range packages {
		if p.Name == authoritiesPackage {
			owners[authoritiesFile] = p
		}
		info := dpkgDatabase + "/info/" + p.Name
		for name := range strings.Lines(tree.text(info+".list") + tree.text(info+":"+p.Architecture+".list")) {
			owners[mergedPath(strings.TrimSpace(name))] = p
		}
	}
	return packagesOf(n.netfilter(), owners)
}
