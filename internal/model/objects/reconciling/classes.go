// SPDX-License-Identifier: Apache-2.0

package reconciling

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// AwaitsClass reports whether a Cluster has not completed the last change of its class, which its generation does not show.
func AwaitsClass(cluster metav1.Object, class *clusterv1.ClusterClass) bool {
	assigned, done := cluster.GetAnnotations()[topology.RevisionAnnotation], cluster.GetAnnotations()[topology.DoneRevisionAnnotation]
	return assigned != "" && (lacksTemplates(class) || !topology.IsCurrentRevision(class, assigned) || done != "" && done != assigned)
}

// ClassState changes with the spec of a class, and with the fields that AwaitsClass reads.
func ClassState(class *clusterv1.ClusterClass) string {
	return fmt.Sprint(class.Generation, lacksTemplates(class), topology.RecordedRevisions(class))
}

func lacksTemplates(class *clusterv1.ClusterClass) bool {
	found := conditions.Find(class.Status.Conditions, clusterv1.RefVersionsUpToDateCondition)
	return found != nil && found.Reason == clusterv1.InternalErrorReason
}
