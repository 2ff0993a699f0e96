// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// observePool reads the inputs of a KubeadmConfig that belongs to a MachinePool.
func observePool(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	pool, cluster, data := &clusterv1.MachinePool{}, &clusterv1.Cluster{}, &corev1.Secret{}
	if err := reader.Get(ctx, engine.Key{Namespace: s.Config.Namespace, Name: s.Owner.Name}, pool); err != nil || pool.UID != s.Owner.UID {
		return client.IgnoreNotFound(err)
	}
	s.Pool = pool
	if err := reader.Get(ctx, engine.Key{Namespace: pool.Namespace, Name: pool.Spec.ClusterName}, cluster); err != nil {
		return client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	found, err := getUncached(ctx, reader, client.ObjectKeyFromObject(s.Config), data)
	if err != nil {
		return err
	}
	if found {
		s.DataSecret = data
	}
	if paused, _ := lifecycle.Paused(cluster, s.Config); paused || !controlPlaneInitialized(cluster) || cluster.DeletionTimestamp != nil {
		return nil
	}
	if bootstrap.NeedsToken(s.Config.Spec) {
		if err := observeToken(ctx, reader, s); err != nil {
			return err
		}
	}
	return observeRenderInputs(ctx, reader, s)
}

// configsOfPool includes KubeadmConfigs that the pool no longer refers to, because their tokens are not renewed.
func configsOfPool(ctx context.Context, reader engine.Reader, pool client.Object) []engine.Key {
	return listConfigKeys(ctx, reader, pool.GetNamespace(), func(config *bootstrapv1.KubeadmConfig) bool {
		return metav1.IsControlledBy(config, pool)
	}, indexes.ForCluster(machines.SpecClusterName(pool)))
}

func watchedPoolFields(pool client.Object) string {
	return fmt.Sprint(pool.GetGeneration(), pool.GetDeletionTimestamp() != nil)
}
