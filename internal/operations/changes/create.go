// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
)

// NewCluster describes a new cluster of a class.
type NewCluster struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Class is "namespace/name". Without a namespace, it has that of the cluster.
	Class         string `json:"class"`
	Version       string `json:"version"`
	ControlPlanes int    `json:"controlPlanes"`
	// Workers, Pools and Values are as in creation.ClassChoices.
	Workers map[string]int `json:"workers,omitempty"`
	Pools   map[string]int `json:"pools,omitempty"`
	Values  []string       `json:"values,omitempty"`
}

// PlanCluster plans the objects that slipway create cluster --class writes.
func (p Planner) PlanCluster(ctx context.Context, n NewCluster) (*Proposal, error) {
	p.only, p.FieldManager = client.ObjectKey{Namespace: n.Namespace, Name: n.Name}, string(operations.FieldOwner)
	request := creation.Request{
		Namespace: n.Namespace, Name: n.Name, Version: n.Version, ControlPlanes: n.ControlPlanes,
		PodCIDR: creation.DefaultPodCIDR, ServiceCIDR: creation.DefaultServiceCIDR,
	}
	spec, err := request.Validate()
	if err != nil {
		return nil, err
	}
	taken := fmt.Errorf("Cluster %s already exists; choose another name", p.only)
	if err := p.Client.Get(ctx, p.only, &clusterv1.Cluster{}); !apierrors.IsNotFound(err) {
		return nil, cmp.Or(err, taken)
	}
	class := &clusterv1.ClusterClass{}
	namespace, name, _ := strings.Cut(n.Class, "/")
	if err := creation.WithBuiltin(p.Client).Get(ctx, client.ObjectKey{Namespace: cmp.Or(namespace, n.Namespace), Name: name}, class); err != nil {
		return nil, err
	}
	n.Values = creation.WithDefaults(class, nil, n.Values)
	cluster, err := creation.ClusterOfClass(&spec, class, creation.ClassChoices{Values: n.Values, Workers: n.Workers, Pools: n.Pools})
	if err != nil {
		return nil, err
	}
	computed, err := creation.CompleteFromClass(ctx, p.Client, &spec, class, cluster)
	if err == nil && spec.Hosts != nil {
		err = p.fitToHosts(ctx, spec, cluster, computed)
	}
	if err != nil {
		return nil, err
	}
	objects, err := creation.ManifestsOfClass(ctx, p.Client, spec, cluster)
	if err != nil {
		return nil, err
	}
	// The Cluster is last, so that an interrupted creation can be planned again.
	var writes []Write
	for _, object := range slices.Backward(objects) {
		writes = append(writes, Write{Object: object, Position: "the new cluster"})
	}
	proposal, err := p.Plan(ctx, writes)
	if err == nil && proposal.writes[len(writes)-1].before != nil {
		return nil, taken
	}
	return proposal, err
}

// fitToHosts chooses ranges that the Hosts do not use, and refuses a cluster that cannot run on them.
func (p Planner) fitToHosts(ctx context.Context, spec creation.Spec, cluster *clusterv1.Cluster, objects topology.Objects) error {
	all, err := inventory.List(ctx, p.Client, spec.Namespace)
	if err != nil {
		return err
	}
	spec.AvoidNetworks(all, false, false)
	cluster.Spec.ClusterNetwork = creation.ClusterManifest(spec).Spec.ClusterNetwork
	layout, err := inventory.LayoutOf(cluster, objects)
	if err != nil {
		return err
	}
	return layout.CheckNew(ctx, p.Client, all)
}
