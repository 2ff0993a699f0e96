// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// Paused reports whether the Cluster or the object itself is paused, and why, for the message of a
// condition. The Cluster may be nil.
func Paused(cluster *clusterv1.Cluster, object metav1.Object) (paused bool, why string) {
	var reasons []string
	if cluster != nil && cluster.Spec.Paused != nil && *cluster.Spec.Paused {
		reasons = append(reasons, fmt.Sprintf("Cluster %s has spec.paused set to true", cluster.Name))
	}
	if _, ok := object.GetAnnotations()[clusterv1.PausedAnnotation]; ok {
		reasons = append(reasons, "the object has the annotation "+clusterv1.PausedAnnotation)
	}
	return len(reasons) > 0, strings.Join(reasons, ", and ")
}

// Moving reports whether a move has paused the Cluster, in its source or in its target. The Cluster may be nil.
func Moving(cluster *clusterv1.Cluster) bool {
	return cluster != nil && cluster.Spec.Paused != nil && *cluster.Spec.Paused && metav1.HasAnnotation(cluster.ObjectMeta, clusterv1.MoveAnnotation)
}

// PausedCondition returns the Paused condition of an object.
func PausedCondition(paused bool, why string) metav1.Condition {
	if paused {
		return conditions.True(clusterv1.PausedCondition, clusterv1.PausedReason, why)
	}
	return conditions.False(clusterv1.PausedCondition, clusterv1.NotPausedReason, "")
}
