// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/safety/replay"
	"github.com/slipway-project/slipway/internal/operations"
)

// withdrawRequests applies replay.Withdraw to all objects of a restored management cluster.
func withdrawRequests(ctx context.Context, api client.Client) (withdrawn []string, _ error) {
	for _, kind := range replay.Kinds() {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := api.List(ctx, list); err != nil && !meta.IsNoMatchError(err) {
			return nil, fmt.Errorf("list %ss: %w", kind.Kind, err)
		}
		for i := range list.Items {
			object, before := &list.Items[i], list.Items[i].DeepCopy()
			requests := replay.Withdraw(object)
			if len(requests) == 0 {
				continue
			}
			if err := api.Patch(ctx, object, client.MergeFrom(before), operations.FieldOwner); client.IgnoreNotFound(err) != nil {
				return nil, fmt.Errorf("withdraw %s: %w", requests[0], err)
			}
			withdrawn = append(withdrawn, requests...)
		}
	}
	return withdrawn, nil
}

// addEtcdRestores adds the clusters whose restore of etcd had begun. That cannot be withdrawn, because its members may be stopped.
func addEtcdRestores(ctx context.Context, api client.Reader, differences []Difference) ([]Difference, error) {
	clusters := &clusterv1.ClusterList{}
	if err := api.List(ctx, clusters); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	for i := range clusters.Items {
		if cluster := &clusters.Items[i]; restore.InProgress(cluster) {
			entryFor(&differences, cluster.Namespace, cluster.Name).restoresEtcd = true
		}
	}
	return differences, nil
}
