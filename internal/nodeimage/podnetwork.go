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
)

const (
	// NetworkRepository is the repository of the pod network's agent. Node images contain the image in
	// their store; the engine needs it only for machines with other node images. Its tags are the
	// version (v0.2.0) and the series (v0.2 and v0.1). Manifests use a series, which later node images also
	// contain.
	NetworkRepository = "slipway.dev/network"
	// NetworkLabel is the label on node images with the version of the agent in their store.
	NetworkLabel = "slipway.dev/network"
)

var agentVersion = regexp.MustCompile(`^(v[0-9]+\.[0-9]+)\.[0-9]+$`)

// networkTags returns the version and the series of the agent in a checkout.
func networkTags(source string) (version, series string, err error) {
	file := filepath.Join(source, "network", "version.txt")
	data, err := os.ReadFile(file)
	if err != nil {
		return "", "", fmt.Errorf("read version of the pod network's agent: %w", err)
	}
	parts := agentVersion.FindStringSubmatch(strings.TrimSpace(string(data)))
	if parts == nil {
		return "", "", fmt.Errorf("read version of the pod network's agent: %s contains %q, which does not have the form v0.1.0", file, data)
	}
	return parts[0], parts[1], nil
}

// networkReferences returns the names of the agent's image. Clusters keep their manifest, so it also has the name of the first series.
func networkReferences(version, series string) []string {
	return slices.Compact([]string{NetworkRepository + ":" + version, NetworkRepository + ":" + series, NetworkRepository + ":v0.1"})
}

// BuildNetwork returns the image of the pod network's agent and builds it if necessary. The image
// contains one static binary. The build needs neither root nor Debian packages.
func BuildNetwork(ctx context.Context, o Options) (Image, error) {
	b, err := newNetworkBuild(ctx, o)
	if err != nil {
		return Image{}, err
	}
	defer b.engine.close()
	return findOrBuild(ctx, o, b.cache, b)
}

// networkBuild is one build of the agent's image.
type networkBuild struct {
	options       Options
	cache, source string
	version       string
	references    []string // version and series
	engine        engine
	parts         *acquisition
	set           binarySet
	record        record
}

func newNetworkBuild(ctx context.Context, o Options) (*networkBuild, error) {
	b := &networkBuild{options: o}
	var err error
	if b.cache, err = o.cacheDir(); err != nil {
		return nil, err
	}
	if b.source, err = o.source(); err != nil {
		return nil, err
	}
	version, series, err := networkTags(b.source)
	if err != nil {
		return nil, err
	}
	b.version, b.references = version, networkReferences(version, series)
	b.set, b.record = networkSet(b.source), record{dir: filepath.Join(b.cache, "images"), name: "network"}
	if b.parts, err = newAcquisition(o); err != nil {
		return nil, err
	}
	b.engine, err = connect(ctx, o.Docker)
	return b, err
}

// find returns the image only if the engine has it under all references.
func (b *networkBuild) find(ctx context.Context) (content string, image Image, found bool, err error) {
	hash := newContentHash("network/2")
	complete, err := b.parts.hash(hash, b.set)
	if err != nil || !complete {
		return "", Image{}, false, err
	}
	if err := hashBuilder(hash); err != nil || b.options.NoCache {
		return hash.sum(), Image{}, false, err
	}
	for _, reference := range slices.Backward(b.references) {
		if image, found, err = b.record.reusable(ctx, b.engine, reference, hash.sum()); !found || err != nil {
			return hash.sum(), Image{}, false, err
		}
	}
	return hash.sum(), image, true, nil
}

// prepare obtains the agent.
func (b *networkBuild) prepare(ctx context.Context) error { return b.parts.ensure(ctx, b.set) }

func (b *networkBuild) build(ctx context.Context, content string) (Image, error) {
	program, reference := filepath.Join(b.parts.dir(b.set), networkProgram), b.references[0]
	done := b.options.phase("Assembling image", reference)
	stage, err := makeUnfinished(filepath.Join(b.record.dir, b.record.name))
	if err != nil {
		return Image{}, err
	}
	defer os.RemoveAll(stage)
	tree := filepath.Join(stage, "tree")
	if err := linkFile(program, filepath.Join(tree, "usr/local/bin", networkProgram)); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", reference, err)
	}
	if err := writeUsers(tree); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", reference, err)
	}
	archive := layer{path: filepath.Join(stage, "tree.tar"), origin: "pod network agent " + b.version}
	if archive.digest, err = writeLayer(tree, archive.path, ownedByRoot); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", reference, err)
	}
	created := time.Unix(0, 0)
	bill, err := encodeSBOM(reference, content, created, []billedProgram{{path: program}}, nil)
	if err != nil {
		return Image{}, err
	}
	err = b.engine.load(ctx, b.references, imageConfig{
		Env:        []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
		Entrypoint: networkEntrypoint,
		WorkingDir: "/",
		Labels:     map[string]string{contentLabel: content, "org.opencontainers.image.version": b.version},
	}, created, []layer{archive})
	if err != nil {
		return Image{}, err
	}
	image, err := b.record.finish(ctx, b.engine, reference, content, bill)
	if err != nil {
		return Image{}, err
	}
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}
