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

// The base is installed without root: the user who builds downloads the packages, and their own dpkg
// installs them in a container without a network, whose root sets the owners of all files.

const debianSuite = debian.Suite

// nodePackages are the Debian packages of a node, in addition to the minimal system.
var nodePackages = []string{
	"bash", "ca-certificates", "conntrack", "dbus", "ebtables", "ethtool", "iproute2", "ipset", "iptables", "jq", "kmod",
	"mount", "netbase", "nfs-common", "nftables", "procps", "runc", "socat", "systemd", "systemd-sysv", "udev", "util-linux",
}

// loadBalancerPackage is downloaded with nodePackages, but not installed on nodes.
const loadBalancerPackage = "haproxy"

// base is the directory of the images' Debian packages in the cache.
type base struct {
	dir string
	key string
}

func (b base) rootfs() string       { return filepath.Join(b.dir, "rootfs.tar") }
func (b base) netfilter() string    { return filepath.Join(b.dir, "netfilter") }
func (b base) loadBalancer() string { return filepath.Join(b.dir, "loadbalancer") }

// debianPackage is one installed package.
type debianPackage struct {
	Name, Version, Architecture string
}

// packages returns the packages in node images and in the load balancer's image.
func (b base) packages() (node, loadBalancer []debianPackage, err error) {
	data, err := os.ReadFile(filepath.Join(b.dir, "packages.json"))
	if err != nil {
		return nil, nil, fmt.Errorf("read package list: %w", err)
	}
	var lists struct{ Node, LoadBalancer []debianPackage }
	if err := json.Unmarshal(data, &lists); err != nil {
		return nil, nil, fmt.Errorf("read package list: %w", err)
	}
	return lists.Node, lists.LoadBalancer, nil
}

// baseFolder is the folder of the bases in the cache. In the folder of earlier versions, root owns the
// files.
const (
	baseFolder        = "debian"
	earlierBaseFolder = "base"
)

// baseFor returns the directory of the base in a cache, which need not exist yet. Its name depends on
// the packages, the suites and the stripped paths. It does not depend on the content of the mirrors:
// only NoCache installs newer packages.
func baseFor(cache string) base {
	script, _ := files.ReadFile("files/install-base") // embedded, so there is no error
	hash := newContentHash("base/3")
	hash.add("script", string(script))
	hash.add("packages", append([]string{debianSuite, loadBalancerPackage}, nodePackages...)...)
	hash.add("busybox", busyboxCommands)
	hash.add("updates", debian.UpdatesSuite, debian.SecuritySuite)
	hash.add("stripped", strippedPaths...)
	hash.add("masked", maskedUnits...)
	key := hash.sum()[:16]
	return base{dir: filepath.Join(cache, baseFolder, debianSuite+"-"+key), key: key}
}

// ensureBase installs the base into the cache if it is missing. The caller holds the cache's lock.
func ensureBase(ctx context.Context, o Options, cache string) (base, error) {
	b := baseFor(cache)
	if _, err := os.Stat(b.rootfs()); err == nil && !o.mustRebuild(b.dir) {
		return b, nil
	}
	if err := checkSpace([]spaceNeed{{path: cache, bytes: 3 * gibibyte / 2, purpose: "Debian packages"}}, measureFree); err != nil {
		return base{}, fmt.Errorf("install Debian base: %w", err)
	}
	e, err := connect(ctx, o.Docker)
	if err != nil {
		return base{}, err
	}
	defer e.close()
	done := o.phase(installPhase, "package lists")
	dir, err := makeUnfinished(b.dir)
	if err != nil {
		return base{}, err
	}
	defer os.RemoveAll(dir)
	building := base{dir: dir, key: b.key}
	if err := building.install(ctx, o, e, cache); err != nil {
		return base{}, err
	}
	if err := replaceDir(building.dir, b.dir); err != nil {
		return base{}, err
	}
	o.markRebuilt(b.dir)
	done("")
	return b, nil
}

const installPhase = "Installing Debian packages"

// install creates the base's files in its directory.
func (b base) install(ctx context.Context, o Options, e engine, cache string) error {
	work := filepath.Join(b.dir, "work")
	archive, err := debian.Open(ctx, debian.Options{Architecture: runtime.GOARCH, Work: work, Downloads: filepath.Join(cache, "debs"), Notice: o.notice})
	if err != nil {
		return err
	}
	archive.DropDependency("nfs-common", "python3") // see files/install-base
	o.phase(installPhase, "downloading")
	sets, err := downloadPackages(ctx, archive, wantedPackages(archive), work)
	if err != nil {
		return err
	}
	loadBalancer, err := extractPrograms(ctx, sets.programs, filepath.Join(work, "programs"), b.netfilter(), b.loadBalancer())
	if err != nil {
		return err
	}
	if err := b.extractBusybox(filepath.Join(work, "programs"), sets.programs); err != nil {
		return err
	}
	o.phase(installPhase, fmt.Sprintf("%d packages, in a container", len(sets.node)))
	installer := baseInstaller{engine: e, owner: baseOwner(cache), work: work}
	exported, err := installer.install(ctx, sets)
	if err != nil {
		return fmt.Errorf("install Debian packages in a container: %w", err)
	}
	defer exported.close()
	node := exported.packages()
	if len(node) < len(sets.node) {
		return fmt.Errorf("install Debian packages in a container: dpkg reports %d installed packages of %d; run this again", len(node), len(sets.node))
	}
	lists, err := json.MarshalIndent(map[string]any{"Suites": archive.Updates, "Node": node, "LoadBalancer": loadBalancer}, "", "  ")
	if err != nil {
		return fmt.Errorf("encode package list: %w", err)
	}
	if err := os.WriteFile(filepath.Join(b.dir, "packages.json"), lists, 0o644); err != nil {
		return fmt.Errorf("write package list: %w", err)
	}
	exported.strip()
	if err := exported.write(b.rootfs()); err != nil {
		return fmt.Errorf("archive base: %w", err)
	}
	return os.RemoveAll(work)
}

// parsePackages reads lines of a name, a version and an architecture.
func parsePackages(text string) []debianPackage {
	var packages []debianPackage
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) == 3 {
			packages = append(packages, debianPackage{fields[0], fields[1], fields[2]})
		}
	}
	return packages
}
