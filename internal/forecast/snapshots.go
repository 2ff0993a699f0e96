// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// assumeSnapshot releases an upgrade that waits for a snapshot of etcd, because the simulation has no store.
func (s *Simulator) assumeSnapshot(cluster *clusterv1.Cluster) error {
	record, _ := snapshots.RecordOf(cluster)
	if !snapshots.HasPolicy(cluster) || !s.awaitsSnapshot(cluster) {
		return nil
	}
	key := client.ObjectKeyFromObject(cluster)
	note := fmt.Sprintf("the upgrade of Cluster %s waits for a snapshot of etcd, which is assumed to succeed", key)
	if record.Failures > 0 {
		note += ", although the last one failed: " + record.Failed.Problem
	}
	s.Notes = append(s.Notes, note)
	s.ways.snapshots = append(s.ways.snapshots, cluster.UID)
	slices.Sort(s.Notes)
	object := s.Store.Find(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind(), key)
	record.Failed.Unsupported = true
	_, err := s.Store.Modify(object, infrastructureManager, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, record.String(), "metadata", "annotations", etcdv1.SnapshotsAnnotation) // its parents are maps
	})
	return err
}

func (s *Simulator) awaitsSnapshot(cluster *clusterv1.Cluster) bool {
	for _, controlPlane := range apistore.TypedObjects[controlplanev1.KubeadmControlPlane](s.Store, controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")) {
		if controlPlane.Namespace != cluster.Namespace || controlPlane.Name != cluster.Spec.ControlPlaneRef.Name {
			continue
		}
		var present []string
		for _, running := range controlPlane.Status.Versions {
			present = append(present, running.Version)
		}
		return snapshots.DelaysUpgrade(cluster, controlPlane, present)
	}
	return false
}

// takesSnapshot reports whether a minor upgrade of a Cluster follows a snapshot.
func (s *Simulator) takesSnapshot(cluster *clusterv1.Cluster, version string) bool {
	record, hasPolicy := snapshots.RecordOf(cluster)
	waived := versions.Full(cluster.Annotations[etcdv1.UpgradeWithoutSnapshotAnnotation]) == version
	return hasPolicy && !waived && !record.Failed.Unsupported || slices.Contains(s.ways.snapshots, cluster.UID)
}
