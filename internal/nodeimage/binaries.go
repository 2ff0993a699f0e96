// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// componentNames are the names of the programs of Kubernetes. Compiled, they are symbolic links to the
// binary kubernetes.
var componentNames = []string{
	"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "kubelet", "kubeadm", "kubectl",
}

// Binaries returns the directory of the Kubernetes binaries of a version, <cache>/binaries/<version>, and
// obtains the missing ones: from the installed package, from official releases or by compiling them. The
// directory holds the static binaries etcd, etcdctl, etcdutl and coredns, and kube-apiserver, kube-controller-manager,
// kube-scheduler, kube-proxy, kubelet, kubeadm and kubectl, which are symbolic links to the binary
// kubernetes if they are compiled. Compiling a minor version for the first time takes about ten minutes on
// two cores.
func Binaries(ctx context.Context, o Options) (string, error) {
	return o.binaries(ctx, kubernetesSet)
}

// ManagementBinaries is like Binaries, but obtains only etcd and Kubernetes. That is all that a management
// cluster needs.
func ManagementBinaries(ctx context.Context, o Options) (string, error) {
	return o.binaries(ctx, managementSet)
}

func (o Options) binaries(ctx context.Context, setOf func(release) binarySet) (string, error) {
	found, err := o.release()
	if err != nil {
		return "", err
	}
	a, err := newAcquisition(o)
	if err != nil {
		return "", err
	}
	set := setOf(found)
	missing, err := a.missing(set)
	if err != nil || len(missing) == 0 {
		return a.dir(set), err
	}
	unlock, err := lockCache(ctx, o, a.cache)
	if err != nil {
		return "", err
	}
	defer unlock()
	return a.dir(set), a.ensure(ctx, set)
}

// BuiltBinaries returns the directory of a version's binaries in the cache. It needs neither a checkout
// nor a Go toolchain, and therefore does not check whether the sources have changed. ok is false if the
// cache has no binaries of the version.
func BuiltBinaries(o Options) (dir string, ok bool, err error) {
	cache, err := o.cacheDir()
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
func BuiltVersions(o Options) ([]string, error) {
	cache, err := o.cacheDir()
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
		if _, built, err := BuiltBinaries(o); err == nil && built && minorFolder.MatchString(minorOf(o.Version)) {
			versions = append(versions, o.Version)
		}
	}
	slices.SortFunc(versions, func(a, b string) int { return compareVersions(b, a) })
	return versions, nil
}

// minorOf returns a version without its patch number.
func minorOf(version string) string { return version[:max(0, strings.LastIndexByte(version, '.'))] }

// binarySet is a directory of parts below <cache>/binaries.
type binarySet struct {
	name   string // of the directory
	parts  []part
	needed []string // names of the parts to obtain; nil for all
}

// neededParts returns the parts to obtain.
func (s binarySet) neededParts() []part {
	return slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return s.needed != nil && !slices.Contains(s.needed, p.name) })
}

// managementParts are the parts of a kubernetesSet that a management cluster needs.
var managementParts = []string{"etcd", "kubernetes"}

// kubernetesSet returns the parts that depend on the Kubernetes version. The quickest come first, except
// that CoreDNS follows the parts of the management cluster.
func kubernetesSet(r release) binarySet {
	return binarySet{name: r.version, parts: []part{etcdPart(r), kubernetesPart(r), coreDNSPart(r)}}
}

// managementSet returns the parts of a kubernetesSet that a management cluster runs. It needs none of etcd's tools.
func managementSet(r release) binarySet {
	set := kubernetesSet(r)
	set.needed = managementParts
	for i := range set.parts {
		set.parts[i].required = nil
	}
	return set
}

// networkSet returns the pod network's agent. It is a separate set because its image is also built
// without a node image.
func networkSet(source string) binarySet {
	return binarySet{name: "network", parts: []part{networkPart(source)}}
}

// hostAgentSet returns the program that installs and removes everything else on hosts.
func hostAgentSet(source string) binarySet {
	return binarySet{name: "host", parts: []part{hostAgentPart(source)}}
}

// runtimeSet returns the container runtime and the network plugins, which do not depend on the
// Kubernetes version.
func runtimeSet(source string) (binarySet, error) {
	sources := os.DirFS(source)
	containerd, err := requiredVersion(sources, "runtime/go.mod", containerdModule)
	if err != nil {
		return binarySet{}, err
	}
	plugins, err := requiredVersion(sources, "runtime/go.mod", networkPluginsModule)
	if err != nil {
		return binarySet{}, err
	}
	runc, err := requiredVersion(sources, "runtime/runc/go.mod", runcModule)
	if err != nil {
		return binarySet{}, err
	}
	crictl, err := crictlPart(source)
	if err != nil {
		return binarySet{}, err
	}
	return binarySet{name: "runtime", parts: []part{
		pausePart(source), imageStorePart(source), runcPart(source, runc), networkPluginsPart(source, plugins), containerdPart(source, containerd), crictl,
	}}, nil
}
