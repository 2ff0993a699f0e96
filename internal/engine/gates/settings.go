// SPDX-License-Identifier: Apache-2.0

package gates

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// SettingsInput is like Input for ClusterSettings.
func SettingsInput(ofCluster func(context.Context, engine.Reader, client.Object) []engine.Key) engine.Input {
	return engine.Watches(&configv1.ClusterSettings{}, func(ctx context.Context, reader engine.Reader, object client.Object) (keys []engine.Key) {
		clusters, _ := ClustersOf(ctx, reader, object.(*configv1.ClusterSettings)) // a cache does not fail
		for i := range clusters {
			keys = append(keys, ofCluster(ctx, reader, &clusters[i])...)
		}
		return keys
	}).WhenChanged(func(object client.Object) string { return fmt.Sprint(object.GetGeneration()) }).Optional()
}

// ForRollout is Read for an owner of Machines. Its gate is also closed while the Hosts of its Machines or their successors do not allow its files.
func ForRollout(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster, owner client.Object) (windows.Gate, error) {
	gate, err := withSettings(ctx, reader, cluster, owner)
	if err != nil || cluster == nil {
		return gate, err
	}
	return withFiles(ctx, reader, gate, cluster, owner)
}

// withSettings closes the gate while another update strategy is on its way, so that one commit can change both the strategy and the machines.
func withSettings(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster, owner client.Object) (windows.Gate, error) {
	gate, err := Read(ctx, reader, cluster)
	if err != nil || gate.Closed || cluster == nil {
		return gate, err
	}
	// A rotation of authorities replaces the Machines with any strategy, and may be urgent.
	rotatesCAs := !rotationDeadline(cluster).IsZero()
	if settings.IsNew(cluster) || rotatesCAs {
		return gate, err
	}
	all, err := Settings(ctx, reader, cluster.Namespace)
	if awaited := settings.AwaitedStrategy(all, cluster, owner); awaited != "" {
		gate.Closed, gate.AwaitsSettings, gate.Message, gate.Recheck = true, true, awaited, reader.Now().Add(awaitedRecheck)
	}
	return gate, err
}

// awaitedRecheck finds a Cluster that has left the selection of the settings.
const awaitedRecheck = 15 * time.Second

// ClustersOf returns the Clusters that settings concern, which belong to the cache.
func ClustersOf(ctx context.Context, reader engine.Reader, object *configv1.ClusterSettings) ([]clusterv1.Cluster, error) {
	list := &clusterv1.ClusterList{}
	err := reader.List(ctx, list, client.InNamespace(object.Namespace), client.UnsafeDisableDeepCopy)
	return slices.DeleteFunc(list.Items, func(cluster clusterv1.Cluster) bool {
		return cluster.DeletionTimestamp != nil || !settings.Concerns(object, &cluster)
	}), err
}

// Settings is like Policies.
func Settings(ctx context.Context, reader engine.Reader, namespace string) ([]configv1.ClusterSettings, error) {
	if !engine.IsWatched(reader, settings.Kind.GroupKind()) {
		return nil, nil
	}
	list := &configv1.ClusterSettingsList{}
	err := reader.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)
	if err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list ClusterSettings: %w", err)
	}
	return list.Items, nil
}
