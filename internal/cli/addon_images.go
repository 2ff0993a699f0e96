// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	addonops "github.com/slipway-project/slipway/internal/operations/addons"
	"github.com/slipway-project/slipway/internal/operations/addons/delivering"
)

// deliverAddonImages gives the images of all add-ons to the present and future nodes of a cluster.
func (t *tool) deliverAddonImages(ctx context.Context, m *managementCluster, flags addonsFlags, cluster *clusterv1.Cluster) error {
	architectures, err := delivering.Architectures(ctx, m.client, cluster)
	if err != nil {
		return err
	}
	if len(architectures) == 0 {
		architectures = []string{runtime.GOARCH}
	}
	folder, err := os.MkdirTemp("", "slipway-addons-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	p, load, build := newProgress(t.err, t.now), delivering.Load{IfMissing: true}, t.build
	if build == nil {
		build = nodeimage.BuildAll
	}
	p.println("Providing the images of the add-ons; their first build takes some minutes.")
	for i, architecture := range architectures {
		path := filepath.Join(folder, fmt.Sprintf("addons-%d.tar", i))
		load.Sources = append(load.Sources, path)
		if err := build(ctx, flags.from.options("", p), func(buildenv.Image) {}, func(ctx context.Context, o buildenv.Options) (buildenv.Image, error) {
			return buildenv.Image{}, nodeimage.WriteAddonImages(ctx, o, architecture, path)
		}); err != nil {
			p.failed()
			return err
		}
	}
	return t.loadImages(ctx, m, flags.target, cluster, load, flags.timeout)
}

// completeNodeImages delivers the images of a cluster's add-ons if one of the node images lacks them, as kind's do.
func (t *tool) completeNodeImages(ctx context.Context, m *managementCluster, flags addonsFlags, key client.ObjectKey, images []string) error {
	if len(images) == 0 || !m.isLocal() {
		return nil
	}
	cluster := &clusterv1.Cluster{}
	if err := m.client.Get(ctx, key, cluster); err != nil {
		return fmt.Errorf("read Cluster %s: %w", key, err)
	}
	if !addons.Managed(cluster) || !addonops.AnyLacksImages(ctx, m.containerEngine(flags.target), images) {
		return nil
	}
	flags.timeout = defaultWaitTimeout
	return t.deliverAddonImages(ctx, m, flags, cluster)
}
