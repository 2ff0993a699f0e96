// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// PausedCluster returns the Cluster in the label of an object if that Cluster is paused, and otherwise nil. It is for an object
// whose owners do not lead to a Cluster, such as a new host of a pool: a move waits until it reports the pause too.
func PausedCluster(ctx context.Context, reader client.Reader, object client.Object) (*clusterv1.Cluster, error) {
	cluster, name := &clusterv1.Cluster{}, object.GetLabels()[clusterv1.ClusterNameLabel]
	if name == "" {
		return nil, nil
	}
	if err := reader.Get(ctx, Key{Namespace: object.GetNamespace(), Name: name}, cluster); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", name, err)
	}
	if !ptr.Deref(cluster.Spec.Paused, false) {
		return nil, nil
	}
	return cluster, nil
}
