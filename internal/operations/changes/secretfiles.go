// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

// usersOfFiles returns the Clusters that take files from the written Secrets. Unchanged Secrets count only if nothing changes, as when
// a user repeats an interrupted wait, because files often have a shared Secret beside the one Cluster that they change.
func usersOfFiles(ctx context.Context, reader client.Reader, results []forecast.DryRunResult) (users []client.ObjectKey, _ error) {
	isUnchanged := func(result forecast.DryRunResult) bool { return !forecast.Diff(result.Before, result.After).Any() }
	if changed := slices.DeleteFunc(slices.Clone(results), isUnchanged); len(changed) > 0 {
		results = changed
	}
	for _, result := range results {
		secret := result.After
		isSource := filecopies.Allows(secret) || result.Before != nil && filecopies.Allows(result.Before)
		if secret.GroupVersionKind().GroupKind() != (schema.GroupKind{Kind: "Secret"}) || !isSource {
			continue
		}
		clusters := &clusterv1.ClusterList{}
		if err := reader.List(ctx, clusters, client.InNamespace(secret.GetNamespace())); err != nil {
			return nil, fmt.Errorf("list the Clusters that may take files from Secret %s: %w", secret.GetName(), err)
		}
		for i := range clusters.Items {
			cluster := &clusters.Items[i]
			takes, err := takesFiles(ctx, reader, cluster, secret.GetName())
			if err != nil {
				return nil, err
			} else if takes {
				users = append(users, client.ObjectKeyFromObject(cluster))
			}
		}
	}
	return users, nil
}

// takesFiles reads the class only of a Cluster whose variables name the Secret. One that the user cannot see counts as the built-in class.
func takesFiles(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster, secret string) (bool, error) {
	takesWith := func(class *clusterv1.ClusterClass) bool {
		return slices.Contains(filecopies.SourceNames(builtin.SecretKeys(cluster, class)), secret)
	}
	if !takesWith(nil) {
		return false, nil
	}
	class := &clusterv1.ClusterClass{}
	switch err := reader.Get(ctx, topology.ClassOf(cluster), class); {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
		return true, nil
	case err != nil:
		return false, fmt.Errorf("read the class of Cluster %s: %w", cluster.Name, err)
	}
	return takesWith(class), nil
}
