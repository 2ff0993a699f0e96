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
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// NodeRepository is the repository of node images. Their tag is the Kubernetes version.
const NodeRepository = "slipway/node"

// EtcdLabel is the label on node images with the version of etcd. It can be a later patch release than
// the one in the name of the image that kubeadm uses.
const EtcdLabel = "slipway.dev/etcd-version"

// BuildNode returns the node image of a Kubernetes version, slipway/node:<version>, and builds it if
// necessary. The image follows the conventions of kind's node images, so that both are interchangeable.
func BuildNode(ctx context.Context, o Options) (Image, error) {
	b, err := newNodeBuild(ctx, o)
	if err != nil {
		return Image{}, err
	}
	defer b.engine.close()
	return findOrBuild(ctx, o, b.cache, b)
}

// nodeBuild is one build of a node image.
type nodeBuild struct {
	nodeContent
	options   Options
	cache     string
	engine    engine
	record    record
	reference string

	parts                                 *acquisition
	runtimeSet, networkSet, kubernetesSet binarySet

	base base // set by prepare
}

func newNodeBuild(ctx context.Context, o Options) (*nodeBuild, error) {
	found, err := o.release()
	if err != nil {
		return nil, err
	}
	parts, err := newAcquisition(o)
	if err != nil {
		return nil, err
	}
	source := filepath.Dir(found.dir)
	runtime, err := runtimeSet(source)
	if err != nil {
		return nil, err
	}
	e, err := connectForNodes(ctx, o)
	if err != nil {
		return nil, err
	}
	b := &nodeBuild{
		nodeContent: nodeContent{source: source, release: found}, options: o, cache: parts.cache, engine: e, parts: parts,
		runtimeSet: runtime, networkSet: networkSet(source), kubernetesSet: kubernetesSet(found),
		record:    nodeRecord(parts.cache, found.version),
		reference: NodeRepository + ":" + found.version,
	}
	b.locate(parts, parts, b.runtimeSet, b.networkSet, b.kubernetesSet)
	return b, nil
}

func nodeRecord(cache, version string) record {
	return record{dir: filepath.Join(cache, "images"), name: "node-" + version}
}

func (b *nodeBuild) sets() []binarySet {
	return []binarySet{b.runtimeSet, b.networkSet, b.kubernetesSet, addonsSet(b.source)}
}

// find looks for the image that was built from the parts in the cache. It finds none if a part is missing.
func (b *nodeBuild) find(ctx context.Context) (content string, image Image, found bool, err error) {
	hash := newContentHash("node/2")
	complete, err := b.parts.hash(hash, b.sets()...)
	if err != nil || !complete {
		return "", Image{}, false, err
	}
	if err := errors.Join(hashBuilder(hash), hashBase(hash, b.cache)); err != nil || b.options.NoCache {
		return hash.sum(), Image{}, false, err
	}
	image, found, err = b.record.reusable(ctx, b.engine, b.reference, hash.sum())
	return hash.sum(), image, found, err
}

// prepare installs the Debian packages and obtains the missing parts.
func (b *nodeBuild) prepare(ctx context.Context) error {
	needs := []spaceNeed{{path: b.cache, bytes: 3 * gibibyte / 2, purpose: "packages and layers"}}
	if missing, err := b.parts.missing(b.kubernetesSet); err != nil {
		return err
	} else if len(missing) > 0 {
		needs = append(needs, spaceNeed{path: b.cache, bytes: 2 * gibibyte, purpose: "programs of Kubernetes"})
	}
	if b.engine.dataDir != "" {
		needs = append(needs, spaceNeed{path: b.engine.dataDir, bytes: 3 * gibibyte / 2, purpose: "image in the engine"})
	}
	if err := checkSpace(needs, measureFree); err != nil {
		return fmt.Errorf("build %s: %w", b.reference, err)
	}
	if err := debian.CheckEnvironment(); err != nil {
		return err
	}
	// The agent is not in the image. The controllers send it, and else their own program, which is ten times as large.
	programs := func() error { return b.parts.ensure(ctx, append(b.sets(), hostAgentSet(b.source))...) }
	// The base waits for downloads, and dpkg uses only one core.
	return alongside(ctx, b.options, programs, func(ctx context.Context, o Options) (err error) {
		b.base, err = ensureBase(ctx, o, b.cache)
		b.netfilter, b.busybox = b.base.netfilter(), b.base.busybox()
		return err
	})
}

// build writes the layers and loads the image.
func (b *nodeBuild) build(ctx context.Context, content string) (Image, error) {
	done := b.options.phase("Assembling image", b.reference)
	created, err := b.kubeadmDate(ctx)
	if err != nil {
		return Image{}, err
	}
	etcd, err := b.parts.record(b.kubernetesSet, "etcd")
	if err != nil {
		return Image{}, err
	}
	b.release.etcd = etcd.Version // can be another patch release than the sources have
	stage, err := makeUnfinished(filepath.Join(b.record.dir, b.record.name))
	if err != nil {
		return Image{}, err
	}
	defer os.RemoveAll(stage)

	runtimeTree, versionTree := filepath.Join(stage, "runtime"), filepath.Join(stage, "version")
	if err := b.writeRuntimeTree(runtimeTree); err != nil {
		return Image{}, fmt.Errorf("assemble runtime layer: %w", err)
	}
	if err := b.writeVersionTree(ctx, versionTree, filepath.Join(stage, "images")); err != nil {
		return Image{}, fmt.Errorf("assemble Kubernetes layer: %w", err)
	}
	layers := []layer{
		{path: b.base.rootfs(), origin: "Debian " + debianSuite},
		{path: filepath.Join(stage, "runtime.tar"), origin: "containerd, network plugins, node configuration"},
		{path: filepath.Join(stage, "version.tar"), origin: "Kubernetes " + b.release.version + " and its images"},
	}
	for i, tree := range []string{"", runtimeTree, versionTree} {
		var err error
		if tree == "" {
			layers[i].digest, err = layerDigest(layers[i].path)
		} else {
			layers[i].digest, err = writeLayer(tree, layers[i].path, ownedByRoot)
		}
		if err != nil {
			return Image{}, fmt.Errorf("assemble %s: %w", b.reference, err)
		}
	}
	config, err := b.config(content)
	if err != nil {
		return Image{}, err
	}
	bill, err := b.sbom(content, created)
	if err != nil {
		return Image{}, err
	}
	done("")

	done = b.options.phase("Loading image", b.reference)
	err = b.engine.load(ctx, []string{b.reference}, config, created, layers)
	if err != nil {
		return Image{}, err
	}
	image, err := b.record.finish(ctx, b.engine, b.reference, content, bill)
	if err != nil {
		return Image{}, err
	}
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}

// config returns the image's configuration.
func (b *nodeBuild) config(content string) (imageConfig, error) {
	agent, _, err := networkTags(b.source)
	if err != nil {
		return imageConfig{}, err
	}
	return imageConfig{
		Env:        []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "container=docker"},
		Entrypoint: []string{"/usr/local/bin/entrypoint", "/sbin/init"},
		// Nodes mount overlay file systems in /var, which must not be on the engine's own overlay file
		// system.
		Volumes: map[string]struct{}{"/var": {}},
		// the signal for an orderly shutdown of systemd
		StopSignal: "SIGRTMIN+3",
		WorkingDir: "/",
		Labels: map[string]string{
			contentLabel: content,
			NetworkLabel: agent,
			AddonsLabel:  addons.Series,
			// slipway.dev/kubernetes-version is the label on node images with their version of Kubernetes.
			"slipway.dev/kubernetes-version":   b.release.version,
			EtcdLabel:                          b.release.etcd,
			"org.opencontainers.image.title":   b.reference,
			"org.opencontainers.image.version": b.release.version,
		},
	}, nil
}

// sbom returns the image's bill of materials.
func (b *nodeBuild) sbom(content string, created time.Time) ([]byte, error) {
	packages, _, err := b.base.packages()
	if err != nil {
		return nil, err
	}
	if packages, err = b.base.withBusybox(packages); err != nil {
		return nil, err
	}
	programs, err := b.parts.programs(b.sets()...)
	if err != nil {
		return nil, err
	}
	programs = slices.DeleteFunc(programs, func(p billedProgram) bool { return filepath.Base(p.path) == imageStoreProgram })
	return encodeSBOM(b.reference, content, created, programs, packages)
}
