// SPDX-License-Identifier: Apache-2.0

package defaultnetwork

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Controller returns the controller for the ConfigMap default-network.
func Controller() engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.Watches(&clusterv1.Cluster{}, clusterAndReplacement).WhenChanged(watchedClusterFields),
			engine.ReadsUncached(&corev1.ConfigMap{}),
		},
		Outputs: []engine.Output{engine.Writes(configMapKind, "create", "patch")},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan:        Plan,
		Concurrency: 1,
	}
}

// isActive reports whether a Cluster needs the ConfigMap.
func isActive(cluster *clusterv1.Cluster) bool {
	paused, _ := lifecycle.Paused(cluster, cluster)
	return !paused && cluster.DeletionTimestamp == nil
}

// watchedClusterFields returns the state that decides whether a Cluster needs the ConfigMap.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	return fmt.Sprint(ok && isActive(cluster))
}

// maxReplacementCandidates limits the search for an active Cluster. If so many are deleted at the same time,
// the others probably are too, and a remaining one rechecks periodically.
const maxReplacementCandidates = 20

// clusterAndReplacement returns the Cluster and, if it is not active any more, another Cluster of its namespace
// that may have to take over the ConfigMap.
func clusterAndReplacement(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	keys := []engine.Key{client.ObjectKeyFromObject(object)}
	// The event of a deleted Cluster has its last state, which may look active.
	current := &clusterv1.Cluster{}
	if err := reader.Get(ctx, keys[0], current); err == nil && current.UID == object.GetUID() && isActive(current) {
		return keys
	}
	others := &clusterv1.ClusterList{}
	// The list is only read, so it need not be copied from the cache.
	if err := reader.List(ctx, others, client.InNamespace(object.GetNamespace()), client.Limit(maxReplacementCandidates), client.UnsafeDisableDeepCopy); err != nil {
		return keys
	}
	for i := range others.Items {
		if other := &others.Items[i]; other.UID != object.GetUID() && isActive(other) {
			return append(keys, client.ObjectKeyFromObject(other))
		}
	}
	return keys
}
