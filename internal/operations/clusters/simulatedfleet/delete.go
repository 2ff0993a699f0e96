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
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Delete deletes the Clusters of List one by one: hundreds in one request exceed the server's timeout.
func (f Fleet) Delete(ctx context.Context, clusters []clusterv1.Cluster) error {
	for i, cluster := range clusters {
		err := f.Client.Delete(ctx, &cluster, client.PropagationPolicy(metav1.DeletePropagationBackground), client.Preconditions{UID: &cluster.UID})
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete Cluster %s: %w", cluster.Name, err)
		}
		f.Progress(strconv.Itoa(i + 1))
	}
	return nil
}

// DeleteNamespace deletes the namespace if it was created for the fleet and has no other Clusters. Otherwise kept
// is the reason why it remains.
func (f Fleet) DeleteNamespace(ctx context.Context) (kept string, err error) {
	namespace := &corev1.Namespace{}
	if err := f.Client.Get(ctx, client.ObjectKey{Name: f.Name}, namespace); err != nil {
		if apierrors.IsNotFound(err) {
			return "", nil
		}
		return "", fmt.Errorf("read namespace %s: %w", f.Name, err)
	}
	if namespace.Labels[fleetLabel] != f.Name {
		return "this command did not create it", nil
	}
	others := &clusterv1.ClusterList{}
	if err := f.Client.List(ctx, others, client.InNamespace(f.Name)); err != nil {
		return "", fmt.Errorf("list the Clusters in namespace %s: %w", f.Name, err)
	}
	if len(others.Items) > 0 {
		return "it has " + phrase.Plural(len(others.Items), "cluster") + " outside of the fleet", nil
	}
	uid := namespace.UID
	if err := client.IgnoreNotFound(f.Client.Delete(ctx, namespace, client.Preconditions{UID: &uid})); err != nil {
		return "", fmt.Errorf("delete namespace %s: %w", f.Name, err)
	}
	return "", nil
}
