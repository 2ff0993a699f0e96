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

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

// LoadBalancerRepository is the repository of the load balancer's image. Its tags are latest and
// Debian's version of HAProxy, with - instead of +, which tags must not contain.
const LoadBalancerRepository = "slipway/haproxy"

// LoadBalancerConfig is the path of HAProxy's configuration in the image. HAProxy reloads it on
// SIGUSR2.
const LoadBalancerConfig = "/usr/local/etc/haproxy/haproxy.cfg"

// BuildLoadBalancer returns the load balancer's image and builds it if necessary. The image contains
// Debian's HAProxy and its libraries, but no shell.
func BuildLoadBalancer(ctx context.Context, o buildenv.Options) (buildenv.Image, error) {
	b, err := newLoadBalancerBuild(ctx, o)
	if err != nil {
		return buildenv.Image{}, err
	}
	defer b.engine.Close()
	return findOrBuild(ctx, o, b.cache, b)
}

const latestLoadBalancer = LoadBalancerRepository + ":latest"

// loadBalancerBuild is one build of the load balancer's image.
type loadBalancerBuild struct {
	options buildenv.Options
	cache   string
	engine  oci.Engine
	record  record
	base    debianbase.Base // set by prepare
}

func newLoadBalancerBuild(ctx context.Context, o buildenv.Options) (*loadBalancerBuild, error) {
	b := &loadBalancerBuild{options: o}
	var err error
	if b.cache, err = o.Cache(); err != nil {
		return nil, err
	}
	b.record = record{dir: filepath.Join(b.cache, "images"), name: "haproxy"}
	b.engine, err = oci.OpenForNodes(ctx, o)
	return b, err
}

func (b *loadBalancerBuild) find(ctx context.Context) (content string, image buildenv.Image, found bool, err error) {
	hash := buildenv.NewHash("loadbalancer/1")
	err = errors.Join(hashBuilder(hash), debianbase.Hash(hash, b.cache))
	if err != nil || b.options.NoCache {
		return hash.Sum(), buildenv.Image{}, false, err
	}
	image, found, err = b.record.reusable(ctx, b.engine, latestLoadBalancer, hash.Sum())
	return hash.Sum(), image, found, err
}

// prepare installs the Debian packages.
func (b *loadBalancerBuild) prepare(ctx context.Context) (err error) {
	b.base, err = debianbase.Ensure(ctx, b.options, b.cache)
	return err
}

func (b *loadBalancerBuild) build(ctx context.Context, content string) (buildenv.Image, error) {
	done := b.options.Phase("Assembling image", LoadBalancerRepository)
	_, packages, err := b.base.Packages()
	if err != nil {
		return buildenv.Image{}, err
	}
	version := ""
	for _, p := range packages {
		if p.Name == debianbase.LoadBalancerPackage {
			version = p.Version
		}
	}
	if version == "" {
		return buildenv.Image{}, fmt.Errorf("build %s: the base in %s has no package %s; remove that directory and run this again",
			LoadBalancerRepository, b.base.Dir, debianbase.LoadBalancerPackage)
	}
	stage, err := filetree.MakeUnfinished(filepath.Join(b.record.dir, b.record.name))
	if err != nil {
		return buildenv.Image{}, err
	}
	defer os.RemoveAll(stage)
	tree := filepath.Join(stage, "tree")
	if err := os.CopyFS(tree, os.DirFS(b.base.LoadBalancer())); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	if err := writeEmbedded(tree, LoadBalancerConfig, "haproxy.cfg", 0o644); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	if err := writeUsers(tree); err != nil {
		return buildenv.Image{}, fmt.Errorf("assemble %s: %w", LoadBalancerRepository, err)
	}
	layer := oci.Layer{Path: tree, Origin: "haproxy " + version + " from Debian " + debianbase.Suite}
	created := time.Unix(0, 0)
	bill, err := sbom.Encode(LoadBalancerRepository+":"+version, content, created, nil, packages)
	if err != nil {
		return buildenv.Image{}, err
	}
	references := []string{latestLoadBalancer, LoadBalancerRepository + ":" + strings.ReplaceAll(version, "+", "-")}
	err = b.engine.Load(ctx, references, oci.ImageConfig{
		Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"},
		// -W starts a master process that replaces its workers on SIGUSR2; -db keeps it in the
		// foreground.
		Entrypoint: []string{"haproxy", "-W", "-db", "-f", LoadBalancerConfig},
		StopSignal: "SIGTERM", // stops immediately; SIGUSR1 would wait for connections, and watches keep theirs open for hours
		WorkingDir: "/",
		Labels:     map[string]string{oci.ContentLabel: content, "org.opencontainers.image.version": version},
	}, created, []oci.Layer{layer})
	if err != nil {
		return buildenv.Image{}, err
	}
	image, err := b.record.finish(ctx, b.engine, latestLoadBalancer, content, bill)
	if err != nil {
		return buildenv.Image{}, err
	}
	done(fmt.Sprintf("%d MB", image.Size/1_000_000))
	return image, nil
}
