// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// Suspended explains why no snapshot of a Cluster may be saved or removed now; empty if it may.
func Suspended(cluster *clusterv1.Cluster) string {
	switch paused, _ := lifecycle.Paused(cluster, cluster); {
	case cluster.DeletionTimestamp != nil:
		return "the Cluster is being deleted"
	case paused:
		return "the Cluster is paused"
	}
	if answer, cause := precedence.Running(cluster).Decide(precedence.Snapshot); answer >= precedence.Waits {
		return cause.String() + " is in progress"
	}
	return ""
}

// RequestOf returns the start of a user's request, so that the record always fits into an annotation.
func RequestOf(cluster *clusterv1.Cluster) string {
	return fmt.Sprintf("%.128s", cluster.Annotations[etcdv1.SnapshotRequestAnnotation])
}

// HasPolicy also holds between the removal of the Record, as by kubectl replace, and the controller's next write.
func HasPolicy(object metav1.Object) bool {
	_, recorded := object.GetAnnotations()[etcdv1.SnapshotsAnnotation]
	cluster, typed := object.(*clusterv1.Cluster)
	if recorded || !typed {
		return recorded
	}
	reported := conditions.Find(cluster.Status.Conditions, etcdv1.EtcdSnapshotCurrentCondition)
	return reported != nil && reported.Reason != etcdv1.SnapshotsNotSupportedReason
}
