// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"context"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// HasImages reports whether the nodes are known to have the images of the add-ons, which always come together.
func HasImages(cluster *clusterv1.Cluster) bool {
	ready := conditions.Find(cluster.Status.Conditions, addons.ReadyCondition)
	return len(addons.ReportOf(cluster).In(addons.Installed)) > 0 && ready != nil && ready.Reason == clusterv1.ReadyReason
}

// AnyLacksImages reports whether one of the node images was not built with the images of the add-ons. It is false if the engine does not answer.
func AnyLacksImages(ctx context.Context, engine containers.Options, names []string) bool {
	docker, err := containers.New(ctx, engine)
	if err != nil {
		return false
	}
	defer docker.Close()
	return slices.ContainsFunc(names, func(name string) bool {
		image, err := docker.Image(ctx, name)
		_, ours := machineimage.FindBuild(name)
		return err == nil && (image.Exists || !ours) && image.Labels[nodeimage.AddonsLabel] == ""
	})
}

// NeedsImages is false for new addresses alone, which must not depend on each host being on.
func (c Change) NeedsImages(before, after *clusterv1.Cluster) bool {
	onlyAddresses := addons.Addresses(before) != addons.Addresses(after) && slices.Equal(addons.Selection(before), addons.Selection(after)) &&
		addons.ReportOf(before).Addons[addons.LoadBalancer].State == addons.Installed
	// The controller for the nodes' addresses is younger than the other add-ons, so their images do not prove that the nodes have its own.
	startsOnNodes := addons.OnNodeAddresses(after) && addons.Selected(after, addons.LoadBalancer) && !addons.Selected(before, addons.LoadBalancer)
	return c.Enable && !onlyAddresses && (startsOnNodes || !HasImages(before))
}
