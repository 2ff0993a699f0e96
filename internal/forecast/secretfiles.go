// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

// copyFileSecrets reads the Secrets from which the copied and the applied Clusters take files, and their stores. With placeholders, each
// of these files would look changed.
func (s *Simulator) copyFileSecrets(ctx context.Context, source Source, dryRuns []DryRunResult, copied *CopyResult) {
	clusters := s.clusterObjects()
	for _, run := range dryRuns {
		if cluster := (&clusterv1.Cluster{}); run.After.GetKind() == clusterv1.ClusterKind && fromUnstructured(run.After, cluster) {
			clusters = append(clusters, cluster)
		}
	}
	for _, cluster := range clusters {
		if !builtin.UsesAdditions(cluster) { // most Clusters, whose class need not be decoded
			continue
		}
		names := filecopies.SourceNames(builtin.SecretKeys(cluster, s.classAfter(dryRuns, cluster)))
		if len(names) == 0 {
			continue
		}
		for _, name := range append(names, filecopies.StoreName(cluster.Name)) {
			key := client.ObjectKey{Namespace: cluster.Namespace, Name: name}
			if known := s.Store.Find(secretKind.GroupKind(), key); known != nil && known.Object["type"] != nil {
				continue
			}
			secret := &unstructured.Unstructured{}
			secret.SetGroupVersionKind(secretKind)
			if err := source.Reader.Get(ctx, key, secret); err == nil {
				s.Store.Load(secret)
			} else if !apierrors.IsNotFound(err) {
				copied.addNote("Secret %s was not read (%s), so Cluster %s, which needs it for a file, is blocked in this plan only.", key, err, cluster.Name)
			}
		}
	}
}

// classAfter returns the class that a Cluster has after the dry runs; nil if it does not exist.
func (s *Simulator) classAfter(dryRuns []DryRunResult, cluster *clusterv1.Cluster) *clusterv1.ClusterClass {
	key, kind := topology.ClassOf(cluster), clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind).GroupKind()
	object, class := s.Store.Find(kind, key), &clusterv1.ClusterClass{}
	for _, run := range dryRuns {
		if run.After.GroupVersionKind().GroupKind() == kind && client.ObjectKeyFromObject(run.After) == key {
			object = run.After
		}
	}
	if object == nil || !fromUnstructured(object, class) {
		return nil
	}
	return class
}
