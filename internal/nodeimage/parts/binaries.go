// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
)

const oldestManagementVersion = "v1.34.0"

// ComponentNames are the names of the programs of Kubernetes. Compiled, they are symbolic links to the
// binary kubernetes.
var ComponentNames = []string{
	"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "kubelet", "kubeadm", "kubectl",
}

// Binaries returns the directory of the Kubernetes binaries of a version, <cache>/binaries/<version>, and
// obtains the missing ones: from the installed package, from official releases or by compiling them. The
// directory holds the static binaries etcd, etcdctl, etcdutl and coredns, and kube-apiserver, kube-controller-manager,
// kube-scheduler, kube-proxy, kubelet, kubeadm and kubectl, which are symbolic links to the binary
// kubernetes if they are compiled. Compiling a minor version for the first time takes about ten minutes on
// two cores.
func Binaries(ctx context.Context, o buildenv.Options) (string, error) {
	return obtainBinaries(ctx, o, false)
}

// ManagementBinaries is like Binaries, but obtains only etcd and Kubernetes. That is all that a management
// cluster needs.
func ManagementBinaries(ctx context.Context, o buildenv.Options) (string, error) {
	return obtainBinaries(ctx, o, true)
}

func obtainBinaries(ctx context.Context, o buildenv.Options, management bool) (string, error) {
	found, err := catalog.ReleaseOf(o)
	if err != nil {
		return "", err
	}
	a, err := NewAcquisition(o)
	if err != nil {
		return "", err
	}
	setOf := KubernetesSet
	if management {
		if catalog.CompareVersions(found.Version, oldestManagementVersion) < 0 {
			return "", fmt.Errorf("a management cluster needs Kubernetes %s or newer; use %s", oldestManagementVersion, found.Pinned)
		}
		setOf = managementSet
	}
	// A management cluster runs no kubeadm, so the pinned etcd serves all patch releases.
	if !management || !found.HasSources() {
		if found, err = a.AskKubeadm(ctx, found); err != nil {
			return "", err
		}
	}
	set := setOf(found)
	return a.Dir(set), a.lockAndEnsure(ctx, set)
}

// lockAndEnsure is Ensure for callers without the cache's lock. It takes the lock only if a part is missing.
func (a *Acquisition) lockAndEnsure(ctx context.Context, set Set) error {
	missing, err := a.Missing(set)
	if err != nil || len(missing) == 0 {
		return err
	}
	ctx, unlock, err := buildenv.LockCache(ctx, a.Options, a.Cache)
	if err != nil {
		return err
	}
	defer unlock()
	return a.Ensure(ctx, set)
}

// BuiltBinaries returns the directory of a version's binaries in the cache. It needs neither a checkout
// nor a Go toolchain, and therefore does not check whether the sources have changed. ok is false if the
// cache has no binaries of the version.
func BuiltBinaries(o buildenv.Options) (dir string, ok bool, err error) {
	cache, err := o.Cache()
	if err != nil {
		return "", false, err
	}
	dir = filepath.Join(cache, "binaries", o.Version)
	_, err = os.Stat(filepath.Join(dir, completeFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	return dir, err == nil, err
}

// BuiltVersions returns the Kubernetes versions that have binaries in the cache, newest first. It uses
// only o.CacheDir.
func BuiltVersions(o buildenv.Options) ([]string, error) {
	cache, err := o.Cache()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(filepath.Join(cache, "binaries"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list built binaries: %w", err)
	}
	var versions []string
	for _, entry := range entries {
		o.Version = entry.Name()
		if _, built, err := BuiltBinaries(o); err == nil && built && catalog.MinorFolder.MatchString(catalog.MinorOf(o.Version)) {
			versions = append(versions, o.Version)
		}
	}
	slices.SortFunc(versions, func(a, b string) int { return catalog.CompareVersions(b, a) })
	return versions, nil
}

// Set is a directory of parts below <cache>/binaries.
type Set struct {
	Name   string // of the directory
	Parts  []Part
	Needed []string // names of the parts to obtain; nil for all
	// aside is true for a set that shares few packages with Kubernetes, so that nothing is compiled twice beside it.
	aside bool
}

// neededParts returns the parts to obtain.
func (s Set) neededParts() []Part {
	return slices.DeleteFunc(slices.Clone(s.Parts), func(p Part) bool { return s.Needed != nil && !slices.Contains(s.Needed, p.Name) })
}

// managementParts are the parts of a KubernetesSet that a management cluster needs.
var managementParts = []string{"etcd", "kubernetes"}

// KubernetesSet returns the parts that depend on the Kubernetes version. The quickest come first, except
// that CoreDNS follows the parts of the management cluster.
func KubernetesSet(r catalog.Release) Set {
	return Set{Name: r.Version, Parts: []Part{etcdPart(r), kubernetesPart(r), coreDNSPart(r)}}
}

// managementSet returns the parts of a KubernetesSet that a management cluster runs. It needs none of etcd's tools.
func managementSet(r catalog.Release) Set {
	set := KubernetesSet(r)
	set.Needed = managementParts
	for i := range set.Parts {
		set.Parts[i].required = nil
	}
	return set
}

// NetworkSet returns the pod network's agent. It is a separate set because its image is also built
// without a node image.
func NetworkSet(source string) Set {
	return Set{Name: "network", aside: true, Parts: []Part{networkPart(source)}}
}

// HostAgentSet returns the program that installs and removes everything else on hosts.
func HostAgentSet(source string) Set {
	return Set{Name: "host", aside: true, Parts: []Part{HostAgentPart(source)}}
}

// RuntimeSet returns the container runtime and the network plugins, which do not depend on the
// Kubernetes version.
func RuntimeSet(source string) (Set, error) {
	sources := os.DirFS(source)
	containerd, err := catalog.RequiredVersion(sources, "runtime/go.mod", catalog.ContainerdModule)
	if err != nil {
		return Set{}, err
	}
	plugins, err := catalog.RequiredVersion(sources, "runtime/go.mod", catalog.NetworkPluginsModule)
	if err != nil {
		return Set{}, err
	}
	runc, err := catalog.RequiredVersion(sources, "runtime/runc/go.mod", catalog.RuncModule)
	if err != nil {
		return Set{}, err
	}
	crictl, err := crictlPart(source)
	if err != nil {
		return Set{}, err
	}
	return Set{Name: "runtime", aside: true, Parts: []Part{
		pausePart(source), imageStorePart(source), runcPart(source, runc), networkPluginsPart(source, plugins), containerdPart(source, containerd), crictl,
	}}, nil
}

// CompiledAgents returns the agents of nodes with a hash of sources, in the installed package and in the cache.
func CompiledAgents(cache, architecture, inputs string) (paths []string) {
	set, installed := HostAgentSet(""), installedPackage()
	for _, p := range installed.parts {
		if p.Inputs == inputs && architecture == runtime.GOARCH {
			paths = append(paths, filepath.Join(installed.dir, p.folder(), HostAgentProgram))
		}
	}
	dir := (&Acquisition{Cache: cache, Architecture: architecture}).Dir(set)
	if records, _ := readRecords(dir, set.Parts); cache != "" && records[set.Name].Inputs == inputs {
		paths = append(paths, filepath.Join(dir, HostAgentProgram))
	}
	return paths
}

func AddonsSet(source string) Set {
	return Set{Name: "addons", Parts: []Part{addonsPart(source)}}
}
