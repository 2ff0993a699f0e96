// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// ownAnnotations describe the storage, the move or the state of one object.
var ownAnnotations = []string{
	corev1.LastAppliedConfigAnnotation, "cluster.x-k8s.io/conversion-data", clusterv1.DisableMachineCreateAnnotation,
	clusterv1.PausedAnnotation, clusterv1.BlockMoveAnnotation, clusterv1.DeleteForMoveAnnotation,
}

// isInherited is false for Slipway's settings too, which MachineSets read from their MachineDeployment.
func isInherited(key string) bool {
	return !slices.Contains(ownAnnotations, key) && !strings.Contains(key, "slipway.dev/") && !strings.HasPrefix(key, "machinedeployment.clusters.x-k8s.io/")
}

func inheritedAnnotations(deployment *clusterv1.MachineDeployment) map[string]string {
	annotations := maps.Clone(deployment.Annotations)
	maps.DeleteFunc(annotations, func(key, _ string) bool { return !isInherited(key) })
	return annotations
}

// syncedAnnotations includes the set's own annotations, because plan.SyncFields would remove those of its creation.
func syncedAnnotations(deployment *clusterv1.MachineDeployment, set *clusterv1.MachineSet) map[string]string {
	own := maps.Clone(set.Annotations)
	maps.DeleteFunc(own, func(key, _ string) bool { return isInherited(key) })
	if after, err := time.Parse(time.RFC3339, own[machines.RolloutAfterAnnotation]); err == nil && !lifecycle.Created(set).Time.Before(after) {
		delete(own, machines.RolloutAfterAnnotation) // only a slow clock needs it
	}
	return labels.Merge(inheritedAnnotations(deployment), own)
}
