// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
)

// Listed is a snapshot in a list. Only a list for several Clusters has Namespace and Cluster.
type Listed struct {
	Namespace string `json:"namespace,omitempty"`
	Cluster   string `json:"cluster,omitempty"`
	snapshots.Info
	// Origin is the result of Origins.
	Origin string `json:"-"`
}

// List returns the snapshots of a Cluster, newest first, and the problems of damaged ones. present is as for Origins.
func List(ctx context.Context, from *store.Store, cluster types.NamespacedName, present types.UID) (list []Listed, damaged []error, err error) {
	found, damaged, err := from.Survey(ctx, cluster)
	for _, info := range found {
		list = append(list, Listed{Info: info})
	}
	for i, origin := range Origins(found, present) {
		list[i].Origin = origin
	}
	return list, damaged, err
}

// ListAll is List for the Clusters that have a policy. A store that cannot be read causes an error, but hides no other snapshots.
func ListAll(ctx context.Context, reader client.Reader, clusters []clusterv1.Cluster) (all []Listed, damaged []error, err error) {
	var failures []error
	for i := range clusters {
		cluster := &clusters[i]
		list, problems, err := listByPolicy(ctx, reader, cluster)
		if err != nil {
			failures = append(failures, fmt.Errorf("Cluster %s: %s", client.ObjectKeyFromObject(cluster), operations.ErrorText(err)))
		}
		for _, listed := range list {
			listed.Namespace, listed.Cluster = cluster.Namespace, cluster.Name
			all = append(all, listed)
		}
		damaged = append(damaged, problems...)
	}
	return all, damaged, errors.Join(failures...)
}

func listByPolicy(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) ([]Listed, []error, error) {
	policy, err := store.PolicyFor(ctx, reader, cluster)
	if policy == nil {
		return nil, nil, err
	}
	return listIn(ctx, reader, policy, cluster)
}

// ListOf is List for the store of a Cluster's policy, without which it fails.
func ListOf(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) (list []Listed, damaged []error, err error) {
	policy, err := Policy(ctx, reader, cluster)
	if err != nil {
		return nil, nil, err
	}
	return listIn(ctx, reader, policy, cluster)
}

func listIn(ctx context.Context, reader client.Reader, policy *etcdv1.EtcdSnapshotPolicy, cluster *clusterv1.Cluster) ([]Listed, []error, error) {
	from, err := store.Open(ctx, reader, policy)
	if err != nil {
		return nil, nil, err
	}
	return List(ctx, from, client.ObjectKeyFromObject(cluster), lifecycle.FirstUID(cluster))
}
