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
	"time"

	"github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// hostAgentProgram is the binary of the agent of hosts.
const hostAgentProgram = "slipway-host"

// BuildHostBundle returns the bundle for hosts of a Kubernetes version and an architecture ("amd64", "arm64"), and builds it
// if necessary. The build needs neither root nor a container engine.
func BuildHostBundle(ctx context.Context, o Options, architecture string) (bundles.Bundle, error) {
	if _, err := HostBundle(architecture)(ctx, o); err != nil {
		return bundles.Bundle{}, err
	}
	return bundles.Find(o.CacheDir, o.Version, architecture)
}

// HostBundle returns the build of BuildHostBundle, for BuildAll.
func HostBundle(architecture string) Build {
	return func(ctx context.Context, o Options) (Image, error) {
		b, err := newBundleBuild(o, architecture)
		if err != nil {
			return Image{}, err
		}
		return findOrBuild(ctx, o, b.target.cache, b)
	}
}

// HostBundleName returns the name of a bundle in lists and messages, which is its folder in the cache.
func HostBundleName(version, architecture string) string {
	return bundles.Dir("", version, architecture)
}

// HostAgentOutdated reports whether the cache has a bundle whose agent is not known to be that of the present sources, or that lacks the
// images of the add-ons.
func HostAgentOutdated(o Options, architecture string) (bool, error) {
	cache, err := o.cacheDir()
	if err != nil {
		return false, err
	}
	bundle, err := bundles.Find(cache, o.Version, architecture)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	if bundle.AddonImages != addons.Series {
		return true, nil
	}
	source, err := o.source()
	if err != nil {
		return false, err
	}
	present, err := hostAgentPart(source).inputs()
	if err != nil {
		return false, err
	}
	return bundleFolder{cache: cache, version: bundle.Version, architecture: architecture}.read().Inputs.AgentSources != present, nil
}

// bundleBuild is one build of a bundle for hosts.
type bundleBuild struct {
	nodeContent
	options Options
	folder  bundleFolder

	target, native *acquisition
	agentSet       binarySet   // of target
	nodeSets       []binarySet // of target
	toolSets       []binarySet // of native
	kubernetesSet  binarySet

	// Set by find.
	netfilterCopy netfilterCopy
	inputs        bundleInputs
}

func newBundleBuild(o Options, architecture string) (*bundleBuild, error) {
	if !slices.Contains(bundles.Architectures, architecture) {
		return nil, fmt.Errorf("build a bundle for hosts: the architecture is %.40q; use %s", architecture, strings.Join(bundles.Architectures, " or "))
	}
	found, err := o.release()
	if err != nil {
		return nil, err
	}
	source := filepath.Dir(found.dir)
	b := &bundleBuild{nodeContent: nodeContent{source: source, release: found}, options: o, agentSet: hostAgentSet(source), kubernetesSet: kubernetesSet(found)}
	if b.target, b.native, err = newAcquisitions(o, architecture); err != nil {
		return nil, err
	}
	b.folder = bundleFolder{cache: b.target.cache, version: found.version, architecture: architecture}
	runtime, err := runtimeSet(source)
	if err != nil {
		return nil, err
	}
	imageStore, kubeadm := runtime, b.kubernetesSet
	imageStore.needed, kubeadm.needed = []string{"imagestore"}, []string{"kubernetes"}
	for i, p := range runtime.parts {
		runtime.parts[i].substitute = "" // hosts get no Debian packages
		if p.name != "imagestore" {
			runtime.needed = append(runtime.needed, p.name)
		}
	}
	network := networkSet(source)
	b.nodeSets, b.toolSets = []binarySet{runtime, network, b.kubernetesSet, addonsSet(source)}, []binarySet{imageStore, kubeadm}
	b.locate(b.target, b.native, runtime, network, b.kubernetesSet)
	return b, nil
}

// find looks for the bundle that was built from the parts in the cache. It finds none if a part is missing.
func (b *bundleBuild) find(context.Context) (content string, image Image, found bool, err error) {
	agent, archives := newContentHash("host agent/1"), newContentHash("host archives/1")
	hasAgent, agentErr := b.target.hash(agent, b.agentSet)
	hasNode, nodeErr := b.target.hash(archives, b.nodeSets...)
	hasTools, toolsErr := b.native.hash(archives, b.toolSets...)
	b.netfilterCopy, found = findNetfilter(b.target.cache, b.architecture)
	if err := errors.Join(agentErr, nodeErr, toolsErr); err != nil || !hasAgent || !hasNode || !hasTools || !found {
		return "", Image{}, false, err
	}
	b.netfilter, b.busybox = b.netfilterCopy.netfilter(), b.netfilterCopy.busybox()
	packages, err := fileSum(b.netfilterCopy.list())
	agentSources, sourcesErr := hostAgentPart(b.source).inputs()
	if err := errors.Join(err, sourcesErr, hashBuilder(archives)); err != nil {
		return "", Image{}, false, err
	}
	archives.add("netfilter", packages)
	b.inputs = bundleInputs{Agent: agent.sum(), Archives: archives.sum(), AgentSources: agentSources}
	all := newContentHash("host bundle/1")
	all.add("files", b.inputs.Agent, b.inputs.Archives)
	former := b.folder.read()
	if former.Inputs != b.inputs || former.AddonImages != addons.Series || b.options.NoCache {
		return all.sum(), Image{}, false, nil
	}
	image = b.folder.describe(former.Bundle)
	image.Reused = true
	return all.sum(), image, true, nil
}

// prepare obtains the missing parts and the Debian packages.
func (b *bundleBuild) prepare(ctx context.Context) error {
	cache := b.target.cache
	needs := []spaceNeed{{path: cache, bytes: gibibyte, purpose: "archives"}}
	if missing, err := b.target.missing(b.kubernetesSet); err != nil {
		return err
	} else if len(missing) > 0 {
		needs = append(needs, spaceNeed{path: cache, bytes: 2 * gibibyte, purpose: "programs of Kubernetes"})
	}
	if err := checkSpace(needs, measureFree); err != nil {
		return fmt.Errorf("build %s: %w", b.folder.name(), err)
	}
	if err := debian.CheckEnvironment(); err != nil {
		return err
	}
	if err := b.target.ensure(ctx, b.targetSets()...); err != nil {
		return err
	}
	if err := b.native.ensure(ctx, b.toolSets...); err != nil {
		return err
	}
	return ensureNetfilter(ctx, b.options, cache, b.architecture)
}

// targetSets returns the sets of all programs in the bundle.
func (b *bundleBuild) targetSets() []binarySet { return append([]binarySet{b.agentSet}, b.nodeSets...) }

// build writes the files whose inputs have changed, and replaces the bundle.
func (b *bundleBuild) build(ctx context.Context, content string) (Image, error) {
	done := b.options.phase("Assembling bundle", b.folder.name())
	created, err := b.kubeadmDate(ctx)
	if err != nil {
		return Image{}, err
	}
	stage, err := makeUnfinished(b.folder.dir())
	if err != nil {
		return Image{}, err
	}
	defer os.RemoveAll(stage)
	next := b.folder.read()
	if next.Inputs.Archives != b.inputs.Archives || b.options.NoCache {
		etcd, err := b.target.record(b.kubernetesSet, "etcd")
		if err != nil {
			return Image{}, err
		}
		b.release.etcd = etcd.Version // can be another patch release than the sources have
		if next.Node, next.Addons, err = b.writeHostArchives(ctx, stage); err != nil {
			return Image{}, fmt.Errorf("assemble %s: %w", b.folder.name(), err)
		}
	}
	if next.Agent, err = writeBundleFile(filepath.Join(stage, "agent"), 0o755, contentOf(filepath.Join(b.target.dir(b.agentSet), hostAgentProgram))); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", b.folder.name(), err)
	}
	next.Inputs, next.AddonImages = b.inputs, addons.Series
	bill, err := b.sbom(content, created)
	if err != nil {
		return Image{}, err
	}
	if err := b.folder.replace(next, bill); err != nil {
		return Image{}, fmt.Errorf("replace %s: %w", b.folder.name(), err)
	}
	image := b.folder.describe(next.Bundle)
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}

// sbom returns the bundle's bill of materials.
func (b *bundleBuild) sbom(content string, created time.Time) ([]byte, error) {
	packages, err := b.netfilterCopy.toolPackages()
	if err != nil {
		return nil, err
	}
	if packages, err = b.netfilterCopy.withBusybox(packages); err != nil {
		return nil, err
	}
	programs, err := b.target.programs(b.targetSets()...)
	if err != nil {
		return nil, err
	}
	return encodeContents(spdxPackage{ID: "SPDXRef-Bundle", Name: b.folder.name(), Version: content, Purpose: "ARCHIVE"}, created, programs, packages)
}
