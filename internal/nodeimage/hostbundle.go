// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"cmp"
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
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

// HostBundle returns the build of the bundle for hosts of an architecture ("amd64", "arm64"). It needs neither root nor a container engine.
func HostBundle(architecture string) Build {
	return func(ctx context.Context, o buildenv.Options) (buildenv.Image, error) {
		b, err := newBundleBuild(ctx, o, architecture)
		if err != nil {
			return buildenv.Image{}, err
		}
		return findOrBuild(ctx, o, b.target.Cache, b)
	}
}

// HostBundleName returns the name of a bundle in lists and messages, which is its folder in the cache.
func HostBundleName(version, architecture string) string {
	return bundles.Dir("", version, architecture)
}

// HostAgentOutdated reports whether the cache has a bundle whose agent is not known to be that of the present sources, or that lacks the
// images of the add-ons.
func HostAgentOutdated(o buildenv.Options, architecture string) (bool, error) {
	cache, err := o.Cache()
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
	source, err := catalog.SourceOf(o)
	if err != nil {
		return false, err
	}
	present, err := parts.HostAgentPart(source).Inputs()
	if err != nil {
		return false, err
	}
	return bundleFolder{cache: cache, version: bundle.Version, architecture: architecture}.read().Inputs.AgentSources != present, nil
}

// bundleBuild is one build of a bundle for hosts.
type bundleBuild struct {
	nodeContent
	options buildenv.Options
	folder  bundleFolder

	target, native *parts.Acquisition
	agentSet       parts.Set   // of target
	nodeSets       []parts.Set // of target
	toolSets       []parts.Set // of native
	kubernetesSet  parts.Set

	// Set by find.
	netfilterCopy debianbase.NetfilterCopy
	inputs        bundleInputs
}

func newBundleBuild(ctx context.Context, o buildenv.Options, architecture string) (*bundleBuild, error) {
	if !slices.Contains(bundles.Architectures, architecture) {
		return nil, fmt.Errorf("build a bundle for hosts: the architecture is %.40q; use %s", architecture, strings.Join(bundles.Architectures, " or "))
	}
	found, err := catalog.ReleaseOf(o)
	if err != nil {
		return nil, err
	}
	source := filepath.Dir(found.Dir)
	b := &bundleBuild{nodeContent: nodeContent{source: source}, options: o, agentSet: parts.HostAgentSet(source)}
	if b.target, b.native, err = parts.NewAcquisitions(o, architecture); err != nil {
		return nil, err
	}
	if b.release, err = b.native.AskKubeadm(ctx, found); err != nil {
		return nil, err
	}
	b.kubernetesSet = parts.KubernetesSet(b.release)
	b.folder = bundleFolder{cache: b.target.Cache, version: found.Version, architecture: architecture}
	runtime, err := parts.RuntimeSet(source)
	if err != nil {
		return nil, err
	}
	imageStore, kubeadm := runtime, b.kubernetesSet
	imageStore.Needed, kubeadm.Needed = []string{"imagestore"}, []string{"kubernetes"}
	for i, p := range runtime.Parts {
		runtime.Parts[i].Substitute = "" // hosts get no Debian packages
		if p.Name != "imagestore" {
			runtime.Needed = append(runtime.Needed, p.Name)
		}
	}
	network := parts.NetworkSet(source)
	b.nodeSets, b.toolSets = []parts.Set{runtime, network, b.kubernetesSet, parts.AddonsSet(source)}, []parts.Set{imageStore, kubeadm}
	b.locate(b.target, b.native, runtime, network, b.kubernetesSet)
	return b, nil
}

// find looks for the bundle that was built from the parts in the cache. It finds none if a part is missing.
func (b *bundleBuild) find(context.Context) (content string, image buildenv.Image, found bool, err error) {
	agent, archives := buildenv.NewHash("host agent/1"), buildenv.NewHash("host archives/1")
	hasAgent, agentErr := b.target.Hash(agent, b.agentSet)
	hasNode, nodeErr := b.target.Hash(archives, b.nodeSets...)
	hasTools, toolsErr := b.native.Hash(archives, b.toolSets...)
	b.netfilterCopy, found = debianbase.FindNetfilter(b.target.Cache, b.architecture)
	complete := hasAgent && hasNode && hasTools && found
	if err := errors.Join(agentErr, nodeErr, toolsErr); err != nil || !complete {
		return "", buildenv.Image{}, false, err
	}
	b.netfilter, b.busybox = b.netfilterCopy.Netfilter(), b.netfilterCopy.Busybox()
	packages, err := filetree.Sum(b.netfilterCopy.List())
	agentSources, sourcesErr := parts.HostAgentPart(b.source).Inputs()
	if err := errors.Join(err, sourcesErr, hashBuilder(archives)); err != nil {
		return "", buildenv.Image{}, false, err
	}
	archives.Add("netfilter", packages)
	b.inputs = bundleInputs{Agent: agent.Sum(), Archives: archives.Sum(), AgentSources: agentSources}
	all := buildenv.NewHash("host bundle/1")
	all.Add("files", b.inputs.Agent, b.inputs.Archives)
	former := b.folder.read()
	if former.Inputs != b.inputs || former.AddonImages != addons.Series || b.options.NoCache {
		return all.Sum(), buildenv.Image{}, false, nil
	}
	image = b.folder.describe(former.Bundle)
	image.Reused = true
	return all.Sum(), image, true, nil
}

// prepare obtains the missing parts and the Debian packages.
func (b *bundleBuild) prepare(ctx context.Context) error {
	cache := b.target.Cache
	needs := []buildenv.SpaceNeed{{Path: cache, Bytes: buildenv.Gibibyte, Purpose: "archives"}}
	if missing, err := b.target.Missing(b.kubernetesSet); err != nil {
		return err
	} else if len(missing) > 0 {
		needs = append(needs, buildenv.SpaceNeed{Path: cache, Bytes: 2 * buildenv.Gibibyte, Purpose: "Kubernetes binaries"})
	}
	if err := buildenv.CheckSpace(needs, buildenv.MeasureFree); err != nil {
		return fmt.Errorf("build %s: %w", b.folder.name(), err)
	}
	if err := debian.CheckEnvironment(); err != nil {
		return err
	}
	if err := b.target.Ensure(ctx, b.targetSets()...); err != nil {
		return err
	}
	if err := b.native.Ensure(ctx, b.toolSets...); err != nil {
		return err
	}
	if err := debianbase.EnsureNetfilter(ctx, b.options, cache, b.architecture); err != nil {
		return err
	}
	return errors.Join(b.target.Confirm(ctx, b.targetSets()...), b.native.Confirm(ctx, b.toolSets...))
}

// targetSets returns the sets of all programs in the bundle.
func (b *bundleBuild) targetSets() []parts.Set { return append([]parts.Set{b.agentSet}, b.nodeSets...) }

// build writes the files whose inputs have changed, and replaces the bundle.
func (b *bundleBuild) build(ctx context.Context, content string) (buildenv.Image, error) {
	done := b.options.Phase("Assembling bundle", b.folder.name())
	created, err := b.kubeadmDate(ctx)
	if err != nil {
		return buildenv.Image{}, err
	}
	stage, err := filetree.MakeUnfinished(b.folder.dir())
	if err != nil {
		return buildenv.Image{}, err
	}
	defer os.RemoveAll(stage)
	next := b.folder.read()
	if next.Inputs.Archives != b.inputs.Archives || b.options.NoCache {
		etcd, err := b.target.Record(b.kubernetesSet, "etcd")
		if err != nil {
			return buildenv.Image{}, err
		}
		b.release.Etcd = etcd.Version // can be another patch release than the sources have
		if err := b.writeHostArchives(ctx, stage, &next.Bundle); err != nil {
			return buildenv.Image{}, fmt.Errorf("assemble %s: %w", b.folder.name(), err)
		}
	}
	agent := filepath.Join(b.target.Dir(b.agentSet), parts.HostAgentProgram)
	next.Agent, err = writeBundleFile(filepath.Join(stage, "agent"), 0o755, contentOf(agent))
	if err := cmp.Or(err, b.checkArchitecture(agent)); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble %s: %w", b.folder.name(), err)
	}
	next.Inputs, next.AddonImages = b.inputs, addons.Series
	bill, err := b.sbom(content, created)
	if err != nil {
		return buildenv.Image{}, err
	}
	if err := b.folder.replace(next, bill); err != nil {
		return buildenv.Image{}, fmt.Errorf("replace %s: %w", b.folder.name(), err)
	}
	image := b.folder.describe(next.Bundle)
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}

// sbom returns the bundle's bill of materials.
func (b *bundleBuild) sbom(content string, created time.Time) ([]byte, error) {
	packages, err := b.netfilterCopy.ToolPackages()
	if err != nil {
		return nil, err
	}
	if packages, err = b.netfilterCopy.WithBusybox(packages); err != nil {
		return nil, err
	}
	programs, err := b.target.Programs(b.targetSets()...)
	if err != nil {
		return nil, err
	}
	return sbom.EncodeContents(sbom.Package{ID: "SPDXRef-Bundle", Name: b.folder.name(), Version: content, Purpose: "ARCHIVE"}, created, programs, packages)
}
