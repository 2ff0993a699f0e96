// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// observer reads for one reconcile.
type observer struct {
	reader    engine.Reader
	supplies  Supplies
	namespace string
	// copies are the planned templates, and images the results of checks. Clusters share both.
	copies map[contract.Ref]*unstructured.Unstructured
	images map[[2]string]error
}

func observe(ctx context.Context, reader engine.Reader, supplies Supplies, key engine.Key) (s Snapshot, err error) {
	s.Now, s.LastFailure = reader.Now(), reader.LastFailure()
	s.Policies, err = gates.Policies(ctx, reader, key.Namespace)
	own := slices.IndexFunc(s.Policies, func(policy maintenancev1.MaintenancePolicy) bool { return policy.Name == key.Name })
	if own < 0 {
		return s, err
	}
	s.Policy = s.Policies[own].DeepCopy()
	o := observer{reader, supplies, key.Namespace, map[contract.Ref]*unstructured.Unstructured{}, map[[2]string]error{}}
	if err := o.readClusters(ctx, &s); err != nil || len(rolloutOf(s, limitsOf(s)).Step().Holding) > 0 {
		return s, err
	}
	for i := range s.Clusters {
		if err := o.prepare(ctx, s.Clusters[i]); err != nil && !errors.As(err, &s.Clusters[i].Obstacle) {
			s.Clusters[i].Obstacle = obstacle(unsupportedReason, "%v", err)
		}
	}
	return s, ctx.Err()
}

func (o observer) readClusters(ctx context.Context, s *Snapshot) error {
	list := &clusterv1.ClusterList{}
	if err := o.reader.List(ctx, list, client.InNamespace(o.namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list Clusters: %w", err)
	}
	for i := range list.Items {
		cluster := &list.Items[i]
		if windows.Selects(s.Policy, cluster) {
			s.Selected++
		}
		if !s.patches(cluster) || cluster.DeletionTimestamp != nil || !cluster.Spec.ControlPlaneRef.IsDefined() {
			continue
		}
		controlPlane, err := o.reader.Contract(ctx, roleControlPlane, contract.RefFrom(cluster.Spec.ControlPlaneRef), o.namespace)
		if apierrors.IsNotFound(err) || errors.Is(err, engine.ErrNoProvider) {
			continue // it has no version yet
		} else if err != nil {
			return fmt.Errorf("read the control plane of Cluster %s: %w", cluster.Name, err)
		}
		c := Cluster{Cluster: cluster, ControlPlane: controlPlane, Version: cmp.Or(cluster.Spec.Topology.Version, controlPlane.DesiredVersion())}
		c.Target = targetOf(s.Policy.Spec.PatchVersions.Versions, c.Version)
		if c.Target == "" {
			s.Others = append(s.Others, cluster)
			continue
		}
		if c.Workers, err = o.readWorkers(ctx, cluster.Name); err != nil {
			return err
		}
		c.Edits = c.neededEdits()
		s.Clusters = append(s.Clusters, c)
	}
	slices.SortFunc(s.Clusters, func(a, b Cluster) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

func (o observer) readWorkers(ctx context.Context, cluster string) (all []topology.ExistingWorkers, err error) {
	deployments, pools := &clusterv1.MachineDeploymentList{}, &clusterv1.MachinePoolList{}
	for _, list := range []client.ObjectList{deployments, pools} {
		if err := o.reader.List(ctx, list, client.InNamespace(o.namespace), indexes.ForCluster(cluster), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("list the workers of Cluster %s: %w", cluster, err)
		}
	}
	for i := range deployments.Items {
		if deployment := &deployments.Items[i]; deployment.Spec.ClusterName == cluster && deployment.DeletionTimestamp == nil {
			all = append(all, topology.ExistingWorkers{Deployment: deployment})
		}
	}
	for i := range pools.Items {
		if pool := &pools.Items[i]; pool.Spec.ClusterName == cluster && pool.DeletionTimestamp == nil {
			all = append(all, topology.ExistingWorkers{Pool: pool})
		}
	}
	slices.SortStableFunc(all, func(a, b topology.ExistingWorkers) int {
		return cmp.Compare(a.Object().GetName(), b.Object().GetName())
	})
	return all, nil
}
