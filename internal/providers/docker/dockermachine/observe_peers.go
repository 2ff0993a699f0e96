// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"
	"regexp"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// seriesImage matches the names by which manifests refer to the images of the Pod network and of the add-ons.
var seriesImage = regexp.MustCompile(`^slipway\.dev/[-a-z]+:v\d+(\.\d+)?$`)

// needsSeriesImages is true for a node from an older or foreign image in a cluster with add-ons. The network keeps its newer image when
// policies are switched off.
func needsSeriesImages(s *Snapshot) bool {
	if s.Cluster == nil || s.Container.Value.Labels[addons.SeriesLabel] != "" {
		return false
	}
	policies := effective.Of(s.Cluster).NetworkPolicies
	return addons.Managed(s.Cluster) || policies.IsSet() && policies.Err == nil
}

// observePeer finds a control plane with images that a node needs before its bootstrap. No registry has them, and the engine need not.
func observePeer(ctx context.Context, reader engine.Reader, docker *containers.Client, s *Snapshot) error {
	if s.Machine == nil || !needsSeriesImages(s) || hosts.BootstrapSecret(s.Machine, s.DockerMachine) == "" {
		return nil
	}
	list, err := listClusterMachines(ctx, reader, s.Machine)
	delivered, _ := delivery.ImagesOf(s.Cluster) // the delivery, which is cheaper than a copy, reports a damaged list
	s.Peer = findPeer(list, slices.Concat(s.LoadedImages.Value, delivery.Names(delivered.Items)), func(key containers.Key) plan.Known[[]string] {
		images, err := docker.NodeImages(ctx, key)
		return plan.Observed(images, err, s.Now)
	})
	return err
}

// findPeer skips machines that do not answer, because the node may be the successor of one.
func findPeer(list []clusterv1.Machine, present []string, imagesOf func(containers.Key) plan.Known[[]string]) *AddonSource {
	for _, machine := range list {
		if !machines.IsControlPlane(&machine) {
			continue
		}
		key := containers.Key{Namespace: machine.Namespace, Name: machine.Spec.InfrastructureRef.Name}
		images := imagesOf(key)
		images.Value = slices.DeleteFunc(images.Value, func(image string) bool { return !seriesImage.MatchString(image) || slices.Contains(present, image) })
		if len(images.Value) > 0 {
			return &AddonSource{Machine: key, MissingImages: images}
		}
	}
	return nil
}
