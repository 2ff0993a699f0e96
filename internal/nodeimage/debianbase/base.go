// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
)

// The base is installed without root: the user who builds downloads the packages, and their own dpkg
// installs them in a container without a network, whose root sets the owners of all files.

const Suite = debian.Suite

//go:embed install-base
var installBase []byte

// nodePackages are the Debian packages of a node, in addition to the minimal system.
var nodePackages = []string{
	"bash", "ca-certificates", "conntrack", "curl", "dbus", "ebtables", "ethtool", "iproute2", "ipset", "iptables", "jq", "kmod",
	"mount", "netbase", "nfs-common", "nftables", "procps", "runc", "socat", "systemd", "systemd-sysv", "udev", "util-linux",
}

// LoadBalancerPackage is downloaded with nodePackages, but not installed on nodes.
const LoadBalancerPackage = "haproxy"

// Base is the directory of the images' Debian packages in the cache.
type Base struct {
	Dir string
	key string
}

func (b Base) RootFS() string       { return filepath.Join(b.Dir, "rootfs.tar") }
func (b Base) Netfilter() string    { return filepath.Join(b.Dir, "netfilter") }
func (b Base) LoadBalancer() string { return filepath.Join(b.Dir, "loadbalancer") }

// Package is one installed package.
type Package struct {
	Name, Version, Architecture string
}

// Packages returns the packages in node images and in the load balancer's image.
func (b Base) Packages() (node, loadBalancer []Package, err error) {
	data, err := os.ReadFile(filepath.Join(b.Dir, "packages.json"))
	if err != nil {
		return nil, nil, fmt.Errorf("read package list: %w", err)
	}
	var lists struct{ Node, LoadBalancer []Package }
	if err := json.Unmarshal(data, &lists); err != nil {
		return nil, nil, fmt.Errorf("read package list: %w", err)
	}
	return lists.Node, lists.LoadBalancer, nil
}

// In returns the directory of the base in a cache, which need not exist yet. Its name depends on
// the packages, the suites and the stripped paths. It does not depend on the content of the mirrors:
// only NoCache installs newer packages.
func In(cache string) Base {
	hash := buildenv.NewHash("base/3")
	hash.Add("script", string(installBase))
	hash.Add("packages", append([]string{Suite, LoadBalancerPackage}, nodePackages...)...)
	hash.Add("busybox", busyboxCommands)
	hash.Add("updates", debian.UpdatesSuite, debian.SecuritySuite)
	hash.Add("stripped", strippedPaths...)
	hash.Add("masked", maskedUnits...)
	key := hash.Sum()[:16]
	return Base{Dir: filepath.Join(cache, buildenv.BaseFolder, Suite+"-"+key), key: key}
}

// Ensure installs the base into the cache if it is missing. The caller holds the cache's lock, which other builds get meanwhile.
func Ensure(ctx context.Context, o buildenv.Options, cache string) (Base, error) {
	b := In(cache)
	exists := func() bool {
		_, err := os.Stat(b.RootFS())
		return err == nil
	}
	return b, b.ensure(ctx, o, cache, exists, func(building Base) error {
		needs := []buildenv.SpaceNeed{{Path: cache, Bytes: 3 * buildenv.Gibibyte / 2, Purpose: "Debian packages"}}
		if err := buildenv.CheckSpace(needs, buildenv.MeasureFree); err != nil {
			return fmt.Errorf("install Debian base: %w", err)
		}
		e, err := oci.Open(ctx, o.Docker)
		if err != nil {
			return err
		}
		defer e.Close()
		done := o.Phase(installPhase, "package lists")
		if err = building.install(ctx, o, e, cache); err == nil {
			done("")
		}
		return err
	})
}

// ensure makes the directory with fill, unless it exists. All bases are one entry, because they share downloads and the label of a container.
func (b Base) ensure(ctx context.Context, o buildenv.Options, cache string, exists func() bool, fill func(building Base) error) error {
	if exists() && !o.MustRebuild(b.Dir) {
		return nil
	}
	unlock, err := buildenv.LockEntry(ctx, o, cache, filepath.Join(cache, buildenv.BaseFolder, Suite))
	if err != nil {
		return err
	}
	defer unlock()
	if exists() && !o.MustRebuild(b.Dir) {
		return nil
	}
	dir, err := filetree.MakeUnfinished(b.Dir)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := buildenv.Fill(ctx, o, dir, func() error { return fill(Base{Dir: dir, key: b.key}) }); err != nil {
		return err
	}
	o.MarkRebuilt(b.Dir)
	return filetree.ReplaceDir(dir, b.Dir)
}

const installPhase = "Installing Debian packages"

// install creates the base's files in its directory.
func (b Base) install(ctx context.Context, o buildenv.Options, e oci.Engine, cache string) error {
	work := filepath.Join(b.Dir, "work")
	archive, err := debian.Open(ctx, debian.Options{Architecture: runtime.GOARCH, Work: work, Downloads: filepath.Join(cache, "debs"), Notice: o.Noticef})
	if err != nil {
		return err
	}
	archive.DropDependency("nfs-common", "python3") // see install-base
	o.Phase(installPhase, "downloading")
	sets, err := downloadPackages(ctx, archive, wantedPackages(archive), work)
	if err != nil {
		return err
	}
	loadBalancer, err := extractPrograms(ctx, sets.programs, filepath.Join(work, "programs"), b.Netfilter(), b.LoadBalancer())
	if err != nil {
		return err
	}
	if err := b.ExtractBusybox(filepath.Join(work, "programs"), sets.programs); err != nil {
		return err
	}
	o.Phase(installPhase, fmt.Sprintf("%d packages, in a container", len(sets.node)))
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
	if err := os.WriteFile(filepath.Join(b.Dir, "packages.json"), lists, 0o644); err != nil {
		return fmt.Errorf("write package list: %w", err)
	}
	exported.strip()
	if err := exported.write(b.RootFS()); err != nil {
		return fmt.Errorf("archive base: %w", err)
	}
	return os.RemoveAll(work)
}

// parsePackages reads lines of a name, a version and an architecture.
func parsePackages(text string) []Package {
	var packages []Package
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) == 3 {
			packages = append(packages, Package{fields[0], fields[1], fields[2]})
		}
	}
	return packages
}

// Hash hashes the list of Debian packages, if they are installed already.
func Hash(hash buildenv.Hash, cache string) error {
	b := In(cache)
	packages, err := os.ReadFile(filepath.Join(b.Dir, "packages.json"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("hash Debian base: %w", err)
	}
	hash.Add("base", b.key, string(packages))
	return nil
}
