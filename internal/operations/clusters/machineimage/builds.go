// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Build describes how slipway builds an image.
type Build struct {
	Name  string
	Build nodeimage.Build
	// Version is the Kubernetes version of a node image; empty for other images.
	Version string
	// Command builds the image.
	Command string
	// Renewal is true for a bundle or node image of an earlier version of slipway. It stays usable if the build fails.
	Renewal bool
}

// FindBuild returns how to build an image; ok is false if slipway does not build it.
func FindBuild(name string) (b Build, ok bool) {
	short := strings.TrimPrefix(name, "docker.io/")
	tag, isNode := strings.CutPrefix(short, containers.NodeRepository+":")
	version := strings.ReplaceAll(tag, "_", "+")
	switch {
	case short == containers.DefaultLoadBalancerImage:
		return Build{Name: name, Build: nodeimage.BuildLoadBalancer, Command: "slipway image build --load-balancer"}, true
	case strings.HasPrefix(short, nodeimage.NetworkRepository+":"):
		return Build{Name: name, Build: nodeimage.BuildNetwork, Command: "slipway image build --network"}, true
	case isNode && operations.VersionPattern.MatchString(version):
		return Build{Name: name, Build: nodeimage.BuildNode, Version: version, Command: shell.Command("slipway image build --kubernetes-version %s", version)}, true
	}
	return Build{}, false
}

// OutdatedImages returns the builds of the node images that an earlier version of slipway has built on this machine without the images of
// the add-ons. It skips images that it cannot read, because those work as they are for clusters without add-ons.
func OutdatedImages(ctx context.Context, engine containers.Options, names []string) (renewals []Build) {
	docker, err := containers.New(ctx, engine)
	if err != nil {
		return nil
	}
	defer docker.Close()
	for _, name := range names {
		build, _ := FindBuild(name)
		if build.Version == "" {
			continue
		}
		image, err := docker.Image(ctx, name)
		if err == nil && image.Exists && nodeimage.NodeImageOutdated(buildenv.Options{Version: build.Version}, image.ID, image.Labels) {
			build.Renewal = true
			renewals = append(renewals, build)
		}
	}
	return renewals
}

// BuildCommand returns the command that builds an image; empty if slipway does not build it.
func BuildCommand(image string) string {
	b, _ := FindBuild(image)
	return b.Command
}

// CommandFor is empty for images of others, and for versions that are no release.
func CommandFor(need nodeimages.Need) string {
	if need.Image != "" {
		return BuildCommand(need.Image)
	}
	if !slices.Contains(bundles.Architectures, need.Architecture) || BuildCommand(containers.NodeImage(need.Version)) == "" {
		return ""
	}
	return BundleBuild(need.Version, need.Architecture).Command
}
