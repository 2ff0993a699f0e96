// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
)

// AddonsLabel is the label on node images with the tag of the images of storage, load balancer and metrics in their store.
const AddonsLabel = "slipway.dev/addon-series"

// writeAddonLayers is like writeImageLayers, for the images that do not depend on the version of Kubernetes.
func (c *nodeContent) writeAddonLayers(work string) (map[string]string, error) {
	const bin = "usr/local/bin"
	layers := map[string]string{"busybox": c.busybox}
	for _, name := range []string{"users", "network", "addons"} {
		layers[name] = filepath.Join(work, name)
	}
	return layers, errors.Join(
		writeUsers(layers["users"]),
		// CoreDNS verifies resolvers to which it forwards with TLS. An /etc in its own large layer would be read-only for Pods with a user namespace.
		filetree.Link(filepath.Join(c.netfilter, debianbase.AuthoritiesFile), filepath.Join(layers["users"], debianbase.AuthoritiesFile)),
		placeProgram(c.network, parts.NetworkProgram, filepath.Join(layers["network"], bin)),
		placeProgram(c.addons, parts.AddonsProgram, filepath.Join(layers["addons"], bin)),
		filetree.SymlinkAll(filepath.Join(layers["addons"], bin), map[string]string{
			"local-path-provisioner": parts.AddonsProgram, "metallb-controller": parts.AddonsProgram,
			"metallb-speaker": parts.AddonsProgram, "metrics-server": parts.AddonsProgram,
		}),
	)
}

// planAddonImages returns the images of the Pod network and of the add-ons.
func (c *nodeContent) planAddonImages(layers map[string]string) ([]storedImage, error) {
	version, series, err := networkTags(c.source)
	if err != nil {
		return nil, err
	}
	var images []storedImage
	add := func(name, layer, user string, entrypoint ...string) {
		images = append(images, storedImage{Name: name, Layers: []string{layers["users"], layers[layer]}, User: user, Entrypoint: entrypoint})
	}
	for _, reference := range networkReferences(version, series) {
		add(reference, "network", "", networkEntrypoint...)
	}
	const nonRoot = "65532:65532"
	add(addons.StorageImage, "addons", nonRoot, "local-path-provisioner")
	add(addons.LoadBalancerImage, "addons", nonRoot, "metallb-controller")
	add(addons.MetricsImage, "addons", nonRoot, "metrics-server")
	add(addons.BusyboxImage, "busybox", "")
	return images, nil
}

// WriteAddonImages writes the images of the Pod network and of the add-ons to a tar archive in the OCI layout, for nodes that lack them.
// It obtains the missing programs, and needs neither a container engine nor a version of Kubernetes.
func WriteAddonImages(ctx context.Context, o buildenv.Options, architecture, path string) error {
	if !slices.Contains(bundles.Architectures, architecture) {
		return fmt.Errorf("build the images of add-ons: the architecture is %.40q; use %s", architecture, strings.Join(bundles.Architectures, " or "))
	}
	target, native, err := parts.NewAcquisitions(o, architecture)
	if err != nil {
		return err
	}
	ctx, unlock, err := buildenv.LockCache(ctx, o, target.Cache)
	if err != nil {
		return err
	}
	defer unlock()
	c, err := obtainAddons(ctx, target, native)
	if err != nil {
		return err
	}
	stage, err := filetree.MakeUnfinished(filepath.Join(target.Cache, "images", "addons"))
	if err != nil {
		return err
	}
	defer os.RemoveAll(stage)
	layers, err := c.writeAddonLayers(stage)
	if err != nil {
		return fmt.Errorf("assemble the images of add-ons: %w", err)
	}
	images, err := c.planAddonImages(layers)
	if err != nil {
		return err
	}
	export := imageExport{Path: path}
	for _, image := range images {
		export.Images = append(export.Images, image.Name)
	}
	return c.writeImageStore(ctx, filepath.Join(stage, "tree"), snapshotsPath, images, &export)
}

// obtainAddons returns the part of a node's content that WriteAddonImages needs. The caller holds the cache's lock.
func obtainAddons(ctx context.Context, target, native *parts.Acquisition) (*nodeContent, error) {
	source, err := catalog.SourceOf(target.Options)
	if err != nil {
		return nil, err
	}
	tools, err := parts.RuntimeSet(source)
	if err != nil {
		return nil, err
	}
	tools.Needed = []string{"imagestore"}
	if err := target.Ensure(ctx, parts.NetworkSet(source), parts.AddonsSet(source)); err != nil {
		return nil, err
	}
	if err := native.Ensure(ctx, tools); err != nil {
		return nil, err
	}
	if err := debianbase.EnsureNetfilter(ctx, target.Options, target.Cache, target.Architecture); err != nil {
		return nil, err
	}
	packages, _ := debianbase.FindNetfilter(target.Cache, target.Architecture)
	c := &nodeContent{source: source, netfilter: packages.Netfilter(), busybox: packages.Busybox()}
	c.locate(target, native, tools, parts.NetworkSet(source), parts.Set{})
	return c, errors.Join(target.Confirm(ctx, parts.NetworkSet(source), parts.AddonsSet(source)), native.Confirm(ctx, tools))
}

// NodeImageOutdated reports whether the node image of o.Version lacks the images of the add-ons, and was built with this cache. A user's own
// image under the same name is never outdated, because a build would replace it.
func NodeImageOutdated(o buildenv.Options, id string, labels map[string]string) bool {
	cache, err := o.Cache()
	if err != nil || labels[AddonsLabel] == addons.Series {
		return false
	}
	var built stamp
	data, err := os.ReadFile(nodeRecord(cache, o.Version).stamp())
	return err == nil && json.Unmarshal(data, &built) == nil && built.ID == id
}
