// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// KeyCheckInterval is the time between two calls of LastKeyChange, and so between two early backups.
const KeyCheckInterval = 5 * time.Minute

// LastKeyChange returns the time of the last write to a cluster's CAs, its key for Secrets, or its key for volume backups. Without these, a
// restored management cluster can neither reach the cluster nor use its etcd snapshots and volume backups.
func LastKeyChange(ctx context.Context, c client.Reader) (last time.Time, _ error) {
	secrets := &metav1.PartialObjectMetadataList{}
	secrets.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("SecretList"))
	if err := c.List(ctx, secrets, client.HasLabels{clusterv1.ClusterNameLabel}); err != nil {
		return last, fmt.Errorf("list the Secrets of clusters: %w", err)
	}
	for _, secret := range secrets.Items {
		if !holdsKeys(secret.Name, secret.Labels[clusterv1.ClusterNameLabel]) {
			continue
		}
		// A move keeps the times of the writes in the source.
		if secret.CreationTimestamp.After(last) {
			last = secret.CreationTimestamp.Time
		}
		for _, write := range secret.ManagedFields {
			if write.Time != nil && write.Time.After(last) {
				last = write.Time.Time
			}
		}
	}
	return last, nil
}

func holdsKeys(secret, cluster string) bool {
	for _, purpose := range credentials.Purposes() {
		if secret == credentials.SecretName(cluster, purpose) {
			return true
		}
	}
	return secret == volumetasks.KeyName(cluster)
}
