// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// ClassPath returns the versions that the control plane of a Cluster with a class still gets on its way to a version. The class lists them,
// or its extension plans them.
func (u Upgrader) ClassPath(ctx context.Context, tree clustertree.Tree, to string, transport extensions.Transport) (path []string, err error) {
	input := topology.Input{Cluster: tree.Cluster.DeepCopy(), Class: &clusterv1.ClusterClass{}, Existing: ExistingOf(tree)}
	input.Cluster.Spec.Topology.Version = to
	if err := u.Client.Get(ctx, topology.ClassOf(tree.Cluster), input.Class); err != nil {
		return nil, fmt.Errorf("read the ClusterClass: %w", err)
	}
	preview, err := extensions.NewPreview(ctx, u.Client, transport, u.Now)
	if err != nil {
		return nil, err
	}
	planned, err := topology.AskUpgradePlan(input, preview.Asker(ctx))
	if err != nil {
		return nil, err
	}
	next, err := topology.NextVersionsBy(planned, input.Cluster, input.Class, input.Existing)
	for _, step := range next.Route.ControlPlaneUpgrades {
		path = append(path, step.Version)
	}
	return path, err
}

// ExistingOf returns the control plane and the workers of a tree, without their templates.
func ExistingOf(tree clustertree.Tree) topology.Existing {
	existing := topology.Existing{ControlPlane: tree.ControlPlane, Workers: map[topology.Group]topology.ExistingWorkers{}}
	for _, deployment := range tree.MachineDeployments {
		existing.Workers[topology.GroupOf(&deployment)] = topology.ExistingWorkers{Deployment: &deployment}
	}
	for _, pool := range tree.MachinePools {
		existing.Workers[topology.GroupOf(&pool)] = topology.ExistingWorkers{Pool: &pool}
	}
	return existing
}
