// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// LoadBalancerRepository is the repository of the load balancer's image. Its tags are latest and
// Debian's version of HAProxy, with - instead of +, which tags must not contain.
const LoadBalancerRepository = "slipway/haproxy"

// LoadBalancerConfig is the path of HAProxy's configuration in the image. HAProxy reloads it on
// SIGUSR2.
const LoadBalancerConfig = "/usr/local/etc/haproxy/haproxy.cfg"

// BuildLoadBalancer returns the load balancer's image and builds it if necessary. The image contains
// Debian's HAProxy and its libraries, but no shell.
func BuildLoadBalancer(ctx context.Context, o Options) (Image, error) {
	b, err := newLoadBalancerBuild(ctx, o)
	if err != nil {
		return Image{}, err
	}
	defer b.engine.close()
	return findOrBuild(ctx, o, b.cache, b)
}

const latestLoadBalancer = LoadBalancerRepository + ":latest"

// loadBalancerBuild is one build of the load balancer's image.
type loadBalancerBuild struct {
	options Options
	cache   string
	engine  engine
	record  record
	base    base // set by prepare
}

func newLoadBalancerBuild(ctx context.Context, o Options) (*loadBalancerBuild, error) {
	b := &loadBalancerBuild{options: o}
	var err error
	if b.cache, err = o.cacheDir(); err != nil {
		return nil, err
	}
	b.record = record{dir: filepath.Join(b.cache, "images"), name: "haproxy"}
	b.engine, err = connectForNodes(ctx, o)
	return b, err
}

func (b *loadBalancerBuild) find(ctx context.Context) (content string, image Image, found bool, err error) {
	hash := newContentHash("loadbalancer/1")
	err = errors.Join(hashBuilder(hash), hashBase(hash, b.cache))
	if err != nil || b.options.NoCache {
		return hash.sum(), Image{}, false, err
	}
	image, found, err = b.record.reusable(ctx, b.engine, latestLoadBalancer, hash.sum())
	return hash.sum(), image, found, err
}

// prepare installs the Debian packages.
func (b *loadBalancerBuild) prepare(ctx context.Context) (err error) {
	b.base, err = ensureBase(ctx, b.options, b.cache)
	return err
}

func (b *loadBalancerBuild) build(ctx context.Context, content string) (Image, error) {
	done := b.options.phase("Assembling image", LoadBalancerRepository)
	_, packages, err := b.base.packages()
	if err != nil {
		return Image{}, err
	}
	version := ""
	for _, p := range packages {
		if p.Name == loadBalancerPackage {
			version = p.Version
		}
	}
	if version == "" {
		return Image{}, fmt.Errorf("build %s: the base in %s has no package %s; remove that directory and run this again", LoadBalancerRepository, b.base.dir, loadBalancerPackage)
	}
	stage, err := makeUnfinished(filepath.Join(b.record.dir, b.record.name))
	if err != nil {
		return Image{}, err
	}
	defer os.RemoveAll(stage)
	tree := filepath.Join(stage, "tree")
	if err := os.CopyFS(tree, os.DirFS(b.base.loadBalancer())); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	if err := writeEmbedded(tree, LoadBalancerConfig, "haproxy.cfg", 0o644); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	if err := writeUsers(tree); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	archive := layer{path: filepath.Join(stage, "tree.tar"), origin: "haproxy " + version + " from Debian " + debianSuite}
	if archive.digest, err = writeLayer(tree, archive.path, ownedByRoot); err != nil {
		return Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	created := time.Unix(0, 0)
	bill, err := encodeSBOM(LoadBalancerRepository+":"+version, content, created, nil, packages)
	if err != nil {
		return Image{}, err
	}
	references := []string{latestLoadBalancer, LoadBalancerRepository + ":" + strings.ReplaceAll(version, "+", "-")}
	err = b.engine.load(ctx, references, imageConfig{
		Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"},
		// -W starts a master process that replaces its workers on SIGUSR2; -db keeps it in the
		// foreground.
		Entrypoint: []string{"haproxy", "-W", "-db", "-f", LoadBalancerConfig},
		StopSignal: "SIGTERM", // stops immediately; SIGUSR1 would wait for connections, and watches keep theirs open for hours
		WorkingDir: "/",
		Labels:     map[string]string{contentLabel: content, "org.opencontainers.image.version": version},
	}, created, []layer{archive})
	if err != nil {
		return Image{}, err
	}
	image, err := b.record.finish(ctx, b.engine, latestLoadBalancer, content, bill)
	if err != nil {
		return Image{}, err
	}
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}
