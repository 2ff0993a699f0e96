// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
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
			if cluster := &clusters.Items[i]; slices.Contains(filecopies.SourceNames(builtin.SecretKeys(cluster)), secret.GetName()) {
				users = append(users, client.ObjectKeyFromObject(cluster))
			}
		}
	}
	return users, nil
}
