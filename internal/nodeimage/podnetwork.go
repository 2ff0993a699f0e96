// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

const (
	// NetworkRepository is the repository of the pod network's agent. Node images contain the image in
	// their store; the engine needs it only for machines with other node images. Its tags are the
	// version (v0.3.0) and the series (v0.3, v0.2 and v0.1). Manifests use a series, which later node images also
	// contain.
	NetworkRepository = "slipway.dev/network"
	// NetworkLabel is the label on node images with the version of the agent in their store.
	NetworkLabel = "slipway.dev/network"
)

var agentVersion = regexp.MustCompile(`^(v[0-9]+\.[0-9]+)\.[0-9]+$`)

// networkTags returns the version and the series of the agent in a checkout.
func networkTags(source string) (version, series string, err error) {
	file := filepath.Join(parts.NetworkModule(source), "version.txt")
	data, err := os.ReadFile(file)
	if err != nil {
		return "", "", fmt.Errorf("read version of the pod network's agent: %w", err)
	}
	match := agentVersion.FindStringSubmatch(strings.TrimSpace(string(data)))
	if match == nil {
		return "", "", fmt.Errorf("read version of the pod network's agent: %s contains %q, which does not have the form v0.1.0", file, data)
	}
	return match[0], match[1], nil
}

// networkReferences returns the names of the agent's image. Clusters keep their manifest, so it also has the names of all earlier series.
func networkReferences(version, series string) []string {
	references := []string{NetworkRepository + ":" + version}
	all := []string{"v0.3", "v0.2", "v0.1"}
	for _, tag := range slices.Compact(append([]string{series}, all[max(slices.Index(all, series), 0):]...)) {
		references = append(references, NetworkRepository+":"+tag)
	}
	return references
}

// BuildNetwork returns the image of the pod network's agent and builds it if necessary. The image
// contains one static binary. The build needs neither root nor Debian packages.
func BuildNetwork(ctx context.Context, o buildenv.Options) (buildenv.Image, error) {
	b, err := newNetworkBuild(ctx, o)
	if err != nil {
		return buildenv.Image{}, err
	}
	defer b.engine.Close()
	return findOrBuild(ctx, o, b.cache, b)
}

// networkBuild is one build of the agent's image.
type networkBuild struct {
	options       buildenv.Options
	cache, source string
	version       string
	references    []string // version and series
	engine        oci.Engine
	parts         *parts.Acquisition
	set           parts.Set
	record        record
}

func newNetworkBuild(ctx context.Context, o buildenv.Options) (*networkBuild, error) {
	b := &networkBuild{options: o}
	var err error
	if b.cache, err = o.Cache(); err != nil {
		return nil, err
	}
	if b.source, err = catalog.SourceOf(o); err != nil {
		return nil, err
	}
	version, series, err := networkTags(b.source)
	if err != nil {
		return nil, err
	}
	b.version, b.references = version, networkReferences(version, series)
	b.set, b.record = parts.NetworkSet(b.source), record{dir: filepath.Join(b.cache, "images"), name: "network"}
	if b.parts, err = parts.NewAcquisition(o); err != nil {
		return nil, err
	}
	b.engine, err = oci.Open(ctx, o.Docker)
	return b, err
}

// find returns the image only if the engine has it under all references.
func (b *networkBuild) find(ctx context.Context) (content string, image buildenv.Image, found bool, err error) {
	hash := buildenv.NewHash("network/2")
	complete, err := b.parts.Hash(hash, b.set)
	if err != nil || !complete {
		return "", buildenv.Image{}, false, err
	}
	if err := hashBuilder(hash); err != nil || b.options.NoCache {
		return hash.Sum(), buildenv.Image{}, false, err
	}
	for _, reference := range slices.Backward(b.references) {
		if image, found, err = b.record.reusable(ctx, b.engine, reference, hash.Sum()); !found || err != nil {
			return hash.Sum(), buildenv.Image{}, false, err
		}
	}
	return hash.Sum(), image, true, nil
}

// prepare obtains the agent.
func (b *networkBuild) prepare(ctx context.Context) error { return b.parts.Ensure(ctx, b.set) }

func (b *networkBuild) build(ctx context.Context, content string) (buildenv.Image, error) {
	program, reference := filepath.Join(b.parts.Dir(b.set), parts.NetworkProgram), b.references[0]
	done := b.options.Phase("Assembling image", reference)
	stage, err := filetree.MakeUnfinished(filepath.Join(b.record.dir, b.record.name))
	if err != nil {
		return buildenv.Image{}, err
	}
	defer os.RemoveAll(stage)
	tree := filepath.Join(stage, "tree")
	if err := filetree.Link(program, filepath.Join(tree, "usr/local/bin", parts.NetworkProgram)); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble %s: %w", reference, err)
	}
	if err := writeUsers(tree); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble %s: %w", reference, err)
	}
	layer := oci.Layer{Path: tree, Origin: "pod network agent " + b.version}
	created := time.Unix(0, 0)
	bill, err := sbom.Encode(reference, content, created, []sbom.Program{{Path: program}}, nil)
	if err != nil {
		return buildenv.Image{}, err
	}
	err = b.engine.Load(ctx, b.references, oci.ImageConfig{
		Env:        []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
		Entrypoint: networkEntrypoint,
		WorkingDir: "/",
		Labels:     map[string]string{oci.ContentLabel: content, "org.opencontainers.image.version": b.version},
	}, created, []oci.Layer{layer})
	if err != nil {
		return buildenv.Image{}, err
	}
	image, err := b.record.finish(ctx, b.engine, reference, content, bill)
	if err != nil {
		return buildenv.Image{}, err
	}
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}
