// SPDX-License-Identifier: Apache-2.0

package defaultnetwork

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/engine"
)

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	snapshot := Snapshot{Now: reader.Now(), Name: network.ConfigMapName, Manifest: network.Manifest()}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Cluster = cluster
	if !isActive(cluster) {
		return snapshot, nil
	}
	configMap := &corev1.ConfigMap{}
	switch err := reader.APIReader().Get(ctx, engine.Key{Namespace: key.Namespace, Name: network.ConfigMapName}, configMap, engine.Watched()); {
	case err == nil:
		snapshot.ConfigMap, snapshot.Manifest = configMap, manifestFor(configMap.Data[manifestKey])
	case !apierrors.IsNotFound(err):
		return snapshot, fmt.Errorf("read ConfigMap %s: %w", network.ConfigMapName, err)
	}
	var err error
	snapshot.Owner, err = findOwner(ctx, reader, configMap, cluster)
	return snapshot, err
}

// firstManifest is that of earlier versions, byte for byte.
var firstManifest = strings.NewReplacer(network.PoliciesImage, network.Image(), "the mounts below", "the two mounts below").Replace(network.WithoutPolicies())

// manifestFor adds no mount, probe or role to an existing ConfigMap: a set with the strategy Reconcile would widen the rights of running
// agents, or restart them.
func manifestFor(existing string) string {
	switch {
	case !strings.Contains(existing, "name: sysctl-net\n"):
		return firstManifest
	case !strings.Contains(existing, "startupProbe:"):
		return network.WithoutStartupProbe()
	case !strings.Contains(existing, network.ReachName):
		return network.WithoutReach()
	default:
		return network.Manifest()
	}
}

// findOwner returns the active Cluster that owns the ConfigMap, preferably the reconciled one.
func findOwner(ctx context.Context, reader engine.Reader, configMap *corev1.ConfigMap, asking *clusterv1.Cluster) (*clusterv1.Cluster, error) {
	var found *clusterv1.Cluster
	for _, owner := range configMap.OwnerReferences {
		if owner.UID == asking.UID {
			return asking, nil
		}
		if owner.Kind != kind.Kind || found != nil {
			continue
		}
		cluster := &clusterv1.Cluster{}
		err := reader.Get(ctx, engine.Key{Namespace: configMap.Namespace, Name: owner.Name}, cluster)
		switch {
		case err == nil && cluster.UID == owner.UID && isActive(cluster):
			found = cluster
		case err != nil && !apierrors.IsNotFound(err):
			return nil, fmt.Errorf("read Cluster %s: %w", owner.Name, err)
		}
	}
	return found, nil
}
