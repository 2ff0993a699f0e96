// SPDX-License-Identifier: Apache-2.0

// Package deletion deletes a Cluster, names the data that is lost with it, and follows the progress.
package deletion

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ProtectedError reports a Cluster that is protected from deletion.
type ProtectedError struct {
	Cluster client.ObjectKey
	// Lift is the command that removes the protection.
	Lift string
}

func (e *ProtectedError) Error() string {
	return fmt.Sprintf("Cluster %s is protected from deletion", e.Cluster)
}

// Check returns the error of Delete, and changes nothing. The API server judges the user's rights and its admission policies.
func Check(ctx context.Context, c client.Writer, cluster *clusterv1.Cluster) error {
	return request(ctx, c, cluster, client.DryRunAll)
}

// Delete starts the deletion of a Cluster, and never that of a later one with its name.
func Delete(ctx context.Context, c client.Writer, cluster *clusterv1.Cluster) error {
	return request(ctx, c, cluster)
}

func request(ctx context.Context, c client.Writer, cluster *clusterv1.Cluster, options ...client.DeleteOption) error {
	key := client.ObjectKeyFromObject(cluster)
	if !losses.Allowed(losses.OfCluster(cluster)) {
		lift := shell.Command("kubectl annotate cluster %s%s %s-", key.Name, operations.NamespaceFlag(key.Namespace), protection.Key(cluster))
		return &ProtectedError{key, lift}
	}
	options = append(options, client.Preconditions{UID: &cluster.UID}, client.PropagationPolicy(metav1.DeletePropagationBackground))
	switch err := c.Delete(ctx, cluster.DeepCopy(), options...); {
	case apierrors.IsConflict(err):
		return fmt.Errorf("another Cluster has the name %s now, and was not deleted", key)
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("delete Cluster %s: %w", key, err)
	}
	return nil
}
