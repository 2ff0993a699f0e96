// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

// NodeRepository is the repository of node images. Their tag is the Kubernetes version.
const NodeRepository = "slipway/node"

// EtcdLabel is the label on node images with the version of etcd. It can be a later patch release than
// the one in the name of the image that kubeadm uses.
const EtcdLabel = "slipway.dev/etcd-version"

// BuildNode returns the node image of a Kubernetes version, slipway/node:<version>, and builds it if
// necessary. The image follows the conventions of kind's node images, so that both are interchangeable.
func BuildNode(ctx context.Context, o buildenv.Options) (buildenv.Image, error) {
	b, err := newNodeBuild(ctx, o)
	if err != nil {
		return buildenv.Image{}, err
	}
	defer b.engine.Close()
	return findOrBuild(ctx, o, b.cache, b)
}

// nodeBuild is one build of a node image.
type nodeBuild struct {
	nodeContent
	options   buildenv.Options
	cache     string
	engine    oci.Engine
	record    record
	reference string

	parts                                 *parts.Acquisition
	runtimeSet, networkSet, kubernetesSet parts.Set

	base debianbase.Base // set by prepare
}

func newNodeBuild(ctx context.Context, o buildenv.Options) (*nodeBuild, error) {
	found, err := catalog.ReleaseOf(o)
	if err != nil {
		return nil, err
	}
	obtained, err := parts.NewAcquisition(o)
	if err != nil {
		return nil, err
	}
	source := filepath.Dir(found.Dir)
	runtime, err := parts.RuntimeSet(source)
	if err != nil {
		return nil, err
	}
	e, err := oci.OpenForNodes(ctx, o)
	if err != nil {
		return nil, err
	}
	if found, err = obtained.AskKubeadm(ctx, found); err != nil {
		e.Close()
		return nil, err
	}
	b := &nodeBuild{
		nodeContent: nodeContent{source: source, release: found}, options: o, cache: obtained.Cache, engine: e, parts: obtained,
		runtimeSet: runtime, networkSet: parts.NetworkSet(source), kubernetesSet: parts.KubernetesSet(found),
		record:    nodeRecord(obtained.Cache, found.Version),
		reference: NodeRepository + ":" + found.Version,
	}
	b.locate(obtained, obtained, b.runtimeSet, b.networkSet, b.kubernetesSet)
	return b, nil
}

func nodeRecord(cache, version string) record {
	return record{dir: filepath.Join(cache, "images"), name: "node-" + version}
}

func (b *nodeBuild) sets() []parts.Set {
	return []parts.Set{b.runtimeSet, b.networkSet, b.kubernetesSet, parts.AddonsSet(b.source)}
}

// find looks for the image that was built from the parts in the cache. It finds none if a part is missing.
func (b *nodeBuild) find(ctx context.Context) (content string, image buildenv.Image, found bool, err error) {
	hash := buildenv.NewHash("node/2")
	complete, err := b.parts.Hash(hash, b.sets()...)
	if err != nil || !complete {
		return "", buildenv.Image{}, false, err
	}
	if err := errors.Join(hashBuilder(hash), debianbase.Hash(hash, b.cache)); err != nil || b.options.NoCache {
		return hash.Sum(), buildenv.Image{}, false, err
	}
	image, found, err = b.record.reusable(ctx, b.engine, b.reference, hash.Sum())
	return hash.Sum(), image, found, err
}

// prepare installs the Debian packages and obtains the missing parts.
func (b *nodeBuild) prepare(ctx context.Context) error {
	needs := []buildenv.SpaceNeed{{Path: b.cache, Bytes: 3 * buildenv.Gibibyte / 2, Purpose: "packages and layers"}}
	if missing, err := b.parts.Missing(b.kubernetesSet); err != nil {
		return err
	} else if len(missing) > 0 {
		needs = append(needs, buildenv.SpaceNeed{Path: b.cache, Bytes: 2 * buildenv.Gibibyte, Purpose: "Kubernetes binaries"})
	}
	if b.engine.DataDir != "" {
		needs = append(needs, buildenv.SpaceNeed{Path: b.engine.DataDir, Bytes: 3 * buildenv.Gibibyte / 2, Purpose: "image in the engine"})
	}
	if err := buildenv.CheckSpace(needs, buildenv.MeasureFree); err != nil {
		return fmt.Errorf("build %s: %w", b.reference, err)
	}
	if err := debian.CheckEnvironment(); err != nil {
		return err
	}
	// The agent is not in the image. The controllers send it, and else their own program, which is ten times as large.
	programs := func() error { return b.parts.Ensure(ctx, append(b.sets(), parts.HostAgentSet(b.source))...) }
	// The base waits for downloads, and dpkg uses only one core.
	err := buildenv.Alongside(ctx, b.options, programs, func(ctx context.Context, o buildenv.Options) (err error) {
		b.base, err = debianbase.Ensure(ctx, o, b.cache)
		b.netfilter, b.busybox = b.base.Netfilter(), b.base.Busybox()
		return err
	})
	if err != nil {
		return err
	}
	return b.parts.Confirm(ctx, b.sets()...)
}

// build writes the layers and loads the image.
func (b *nodeBuild) build(ctx context.Context, content string) (buildenv.Image, error) {
	done := b.options.Phase("Assembling image", b.reference)
	created, err := b.kubeadmDate(ctx)
	if err != nil {
		return buildenv.Image{}, err
	}
	etcd, err := b.parts.Record(b.kubernetesSet, "etcd")
	if err != nil {
		return buildenv.Image{}, err
	}
	b.release.Etcd = etcd.Version // can be another patch release than the sources have
	stage, err := filetree.MakeUnfinished(filepath.Join(b.record.dir, b.record.name))
	if err != nil {
		return buildenv.Image{}, err
	}
	defer os.RemoveAll(stage)

	runtimeTree, versionTree := filepath.Join(stage, "runtime"), filepath.Join(stage, "version")
	if err := b.writeRuntimeTree(runtimeTree); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble runtime layer: %w", err)
	}
	if err := b.writeVersionTree(ctx, versionTree, filepath.Join(stage, "images")); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble Kubernetes layer: %w", err)
	}
	layers := []oci.Layer{
		{Path: b.base.RootFS(), Origin: "Debian " + debianbase.Suite},
		{Path: runtimeTree, Origin: "containerd, network plugins, node configuration"},
		{Path: versionTree, Origin: "Kubernetes " + b.release.Version + " and its images"},
	}
	config, err := b.config(content)
	if err != nil {
		return buildenv.Image{}, err
	}
	bill, err := b.sbom(content, created)
	if err != nil {
		return buildenv.Image{}, err
	}
	done("")

	done = b.options.Phase("Loading image", b.reference)
	err = b.engine.Load(ctx, []string{b.reference}, config, created, layers)
	if err != nil {
		return buildenv.Image{}, err
	}
	image, err := b.record.finish(ctx, b.engine, b.reference, content, bill)
	if err != nil {
		return buildenv.Image{}, err
	}
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}

// config returns the image's configuration.
func (b *nodeBuild) config(content string) (oci.ImageConfig, error) {
	agent, _, err := networkTags(b.source)
	if err != nil {
		return oci.ImageConfig{}, err
	}
	return oci.ImageConfig{
		Env:        []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "container=docker"},
		Entrypoint: []string{"/usr/local/bin/entrypoint", "/sbin/init"},
		// Nodes mount overlay file systems in /var, which must not be on the engine's own overlay file
		// system.
		Volumes: map[string]struct{}{"/var": {}},
		// the signal for an orderly shutdown of systemd
		StopSignal: "SIGRTMIN+3",
		WorkingDir: "/",
		Labels: map[string]string{
			oci.ContentLabel: content,
			NetworkLabel:     agent,
			AddonsLabel:      addons.Series,
			// slipway.dev/kubernetes-version is the label on node images with their version of Kubernetes.
			"slipway.dev/kubernetes-version":   b.release.Version,
			EtcdLabel:                          b.release.Etcd,
			"org.opencontainers.image.title":   b.reference,
			"org.opencontainers.image.version": b.release.Version,
		},
	}, nil
}

// sbom returns the image's bill of materials.
func (b *nodeBuild) sbom(content string, created time.Time) ([]byte, error) {
	packages, _, err := b.base.Packages()
	if err != nil {
		return nil, err
	}
	if packages, err = b.base.WithBusybox(packages); err != nil {
		return nil, err
	}
	programs, err := b.parts.Programs(b.sets()...)
	if err != nil {
		return nil, err
	}
	programs = slices.DeleteFunc(programs, func(p sbom.Program) bool { return filepath.Base(p.Path) == parts.ImageStoreProgram })
	return sbom.Encode(b.reference, content, created, programs, packages)
}
