// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"context"
	"fmt"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
)

// Create adds the missing clusters. It also completes the clusters of an interrupted call.
func (f Fleet) Create(ctx context.Context, manifests Manifests) error {
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: f.Name, Labels: map[string]string{fleetLabel: f.Name}}}
	if f.Client.Get(ctx, client.ObjectKeyFromObject(namespace), &corev1.Namespace{}) != nil {
		if err := f.Client.Create(ctx, namespace, operations.FieldOwner); err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("create namespace %s: %w", f.Name, err)
		}
	}
	if err := f.checkForeignClusters(ctx); err != nil {
		return err
	}
	whole, err := f.completeClusters(ctx)
	if err != nil {
		return err
	}
	return f.write(ctx, manifests, whole)
}

// checkForeignClusters returns an error if a Cluster has a name of the fleet but not its label: the namespace may have
// existed before.
func (f Fleet) checkForeignClusters(ctx context.Context) error {
	clusters := &clusterv1.ClusterList{}
	if err := f.Client.List(ctx, clusters, client.InNamespace(f.Name)); err != nil {
		return fmt.Errorf("list the Clusters in namespace %s: %w", f.Name, err)
	}
	names := map[string]bool{}
	for number := 1; number <= f.Clusters; number++ {
		names[ClusterName(f.Name, number)] = true
	}
	for i := range clusters.Items {
		if one := &clusters.Items[i]; names[one.Name] && one.Labels[fleetLabel] != f.Name {
			return fmt.Errorf("namespace %s has a Cluster %s that is not part of the fleet; choose another --name", f.Name, one.Name)
		}
	}
	return nil
}

// completeClusters returns the clusters of a fleet with all objects. They are not written again, because users may have
// scaled or upgraded them. The MachineDeployment is written last, so it proves that the others exist.
func (f Fleet) completeClusters(ctx context.Context) (map[string]bool, error) {
	clusters, err := f.List(ctx)
	if err != nil {
		return nil, err
	}
	for i := range clusters {
		if clusters[i].DeletionTimestamp != nil {
			return nil, fmt.Errorf("fleet %s is being deleted; wait for that with: slipway simulate fleet --name %s --delete --wait", f.Name, f.Name)
		}
	}
	deployments := &clusterv1.MachineDeploymentList{}
	if err := f.Client.List(ctx, deployments, client.InNamespace(f.Name)); err != nil {
		return nil, fmt.Errorf("list the MachineDeployments of fleet %s: %w", f.Name, err)
	}
	whole := map[string]bool{}
	for i := range clusters {
		if clusters[i].Spec.Topology.IsDefined() { // the controllers create its other objects
			whole[clusters[i].Name] = true
		}
	}
	for i := range deployments.Items {
		whole[deployments.Items[i].Spec.ClusterName] = true
	}
	return whole, nil
}

// write writes the incomplete clusters one after the other, as create cluster would.
func (f Fleet) write(ctx context.Context, manifests Manifests, whole map[string]bool) error {
	for number := 1; number <= f.Clusters; number++ {
		name := ClusterName(f.Name, number)
		if whole[name] {
			continue
		}
		objects := manifests(name)
		objects[0].SetLabels(map[string]string{fleetLabel: f.Name})
		if _, err := creation.Write(ctx, f.Client, objects); err != nil {
			return err
		}
		f.Progress(strconv.Itoa(number))
	}
	return nil
}
