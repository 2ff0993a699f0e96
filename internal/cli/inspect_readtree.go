// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// servedKinds returns the kinds that the server serves, with the preferred version.
func (m *managementCluster) servedKinds(kinds []schema.GroupKind) ([]schema.GroupVersionKind, error) {
	var found []schema.GroupVersionKind
	for _, kind := range kinds {
		mapping, err := m.client.RESTMapper().RESTMapping(kind)
		if meta.IsNoMatchError(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("find kind %s: %w", kind, err)
		}
		found = append(found, mapping.GroupVersionKind)
	}
	return found, nil
}

// providerReferences reads the references from the Cluster and its objects to objects of providers.
func (m *managementCluster) providerReferences(ctx context.Context, cluster *clusterv1.Cluster) ([]clusterv1.ContractVersionedObjectReference, error) {
	found := []clusterv1.ContractVersionedObjectReference{cluster.Spec.InfrastructureRef, cluster.Spec.ControlPlaneRef}
	inCluster := []client.ListOption{client.InNamespace(cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name}}
	list := &clusterv1.MachineList{}
	if err := m.client.List(ctx, list, inCluster...); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	hasPool := false
	for _, machine := range list.Items {
		hasPool = hasPool || machines.InPool(&machine)
		found = append(found, machine.Spec.InfrastructureRef, machine.Spec.Bootstrap.ConfigRef)
	}
	deployments := &clusterv1.MachineDeploymentList{}
	if err := m.client.List(ctx, deployments, inCluster...); err != nil {
		return nil, fmt.Errorf("list MachineDeployments: %w", err)
	}
	for _, deployment := range deployments.Items {
		found = append(found, deployment.Spec.Template.Spec.InfrastructureRef, deployment.Spec.Template.Spec.Bootstrap.ConfigRef)
	}
	// Management clusters of earlier versions do not have the kind, and roles from that time do not name it.
	pools := &clusterv1.MachinePoolList{}
	if err := m.client.List(ctx, pools, inCluster...); err != nil && !meta.IsNoMatchError(err) && (hasPool || !apierrors.IsForbidden(err)) {
		return nil, fmt.Errorf("list MachinePools: %w", err)
	}
	for _, pool := range pools.Items {
		found = append(found, pool.Spec.Template.Spec.InfrastructureRef, pool.Spec.Template.Spec.Bootstrap.ConfigRef)
	}
	return found, nil
}

// permittedKinds adds the kind Event, and removes optional kinds that the user may not list. Without events, only some details
// are missing, and roles for clusters without pools, charts, windows or settings need not name their kinds.
func (m *managementCluster) permittedKinds(ctx context.Context, kinds []schema.GroupVersionKind, namespace string) ([]schema.GroupVersionKind, error) {
	var permitted []schema.GroupVersionKind
	for _, kind := range append(slices.Clone(kinds), clustertree.EventKind) {
		optional := kind == clustertree.EventKind || strings.HasSuffix(kind.Kind, clusterv1.MachinePoolKind) || clustertree.IsOfCharts(kind.Kind) ||
			kind.Group == windows.PolicyKind.Group || kind.Group == settings.Kind.Group
		if optional {
			list := &unstructured.UnstructuredList{}
			list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
			if err := m.client.List(ctx, list, client.InNamespace(namespace), client.Limit(1)); apierrors.IsForbidden(err) {
				continue
			} else if err != nil {
				return nil, fmt.Errorf("list %s: %w", kind.Kind, err)
			}
		}
		permitted = append(permitted, kind)
	}
	return permitted, nil
}

func (m *managementCluster) readClusterTree(ctx context.Context, cluster *clusterv1.Cluster) (clustertree.Tree, error) {
	references, err := m.providerReferences(ctx, cluster)
	if err != nil {
		return clustertree.Tree{}, err
	}
	kinds, err := m.servedKinds(clustertree.Kinds(references...))
	if err != nil {
		return clustertree.Tree{}, err
	}
	if kinds, err = m.permittedKinds(ctx, kinds, cluster.Namespace); err != nil {
		return clustertree.Tree{}, err
	}
	objects, err := listAll(ctx, m.client, kinds, cluster.Namespace)
	if err != nil {
		return clustertree.Tree{}, err
	}
	tree, err := clustertree.New(objects, cluster.Name)
	tree.SettingsHidden = !slices.Contains(kinds, settings.Kind)
	return tree, err
}

func listAll(ctx context.Context, reader client.Reader, kinds []schema.GroupVersionKind, namespace string) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	for _, kind := range kinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := reader.List(ctx, list, client.InNamespace(namespace)); err != nil {
			return nil, fmt.Errorf("list %s: %w", kind.Kind, err)
		}
		for i := range list.Items {
			objects = append(objects, &list.Items[i])
		}
	}
	return objects, nil
}

// getCluster reads a Cluster by name; the error lists similar names.
func (m *managementCluster) getCluster(ctx context.Context, namespace, name string) (*clusterv1.Cluster, error) {
	if err := m.checkInstalled(); err != nil {
		return nil, err
	}
	cluster := &clusterv1.Cluster{}
	err := m.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, cluster)
	if err == nil {
		return cluster, nil
	}
	if client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Cluster %s/%s: %w", namespace, name, err)
	}
	if moved := move.Whereabouts(ctx, m.client, client.ObjectKey{Namespace: namespace, Name: name}); moved != nil {
		return nil, moved
	}
	list := &clusterv1.ClusterList{}
	if err := m.listVisible(ctx, list, namespace); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	return nil, clusterNotFound(namespace, name, list.Items)
}

// clusterNotFound lists the Clusters that exist.
func clusterNotFound(namespace, name string, existing []clusterv1.Cluster) error {
	var here, elsewhere []string
	for _, cluster := range existing {
		if cluster.Namespace == namespace {
			here = append(here, cluster.Name)
		}
		if cluster.Name == name {
			elsewhere = append(elsewhere, cluster.Namespace)
		}
	}
	switch {
	case len(elsewhere) > 0:
		return fmt.Errorf("Cluster %s/%s does not exist, but namespace %s has one with this name; choose the namespace with -n", namespace, name, sortedList(elsewhere))
	case len(here) > 0:
		if closest := similarNames(name, here); len(closest) > 0 {
			return fmt.Errorf("Cluster %s/%s does not exist; did you mean %s?", namespace, name, strings.Join(closest, " or "))
		}
		return fmt.Errorf("Cluster %s/%s does not exist; namespace %s has: %s", namespace, name, namespace, sortedList(here))
	default:
		return fmt.Errorf("Cluster %s/%s does not exist, and namespace %s has no others; create it with: slipway create cluster %s%s", namespace, name, namespace, shell.Quote(name), operations.NamespaceFlag(namespace))
	}
}
