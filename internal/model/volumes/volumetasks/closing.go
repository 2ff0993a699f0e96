// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"fmt"
	"slices"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// ClosingTimeout limits the time in which the controllers release the Pods of their tasks after a signal. A Pod without a controller
// must end before it is created again, which takes up to 30 seconds by default.
const ClosingTimeout = 40 * time.Second

// HeldClaims names the claims of the tasks that hold Pods, with their Clusters.
func HeldClaims(tasks []storagev1.VolumeTask) (list []string) {
	for i := range tasks {
		if task := &tasks[i]; HoldsPods(task) {
			for _, volume := range RecordOf(task).Volumes {
				list = append(list, fmt.Sprintf("%s in Cluster %s/%s", volume.Claim(), task.Namespace, task.Spec.ClusterName))
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Releasing announces the wait for the HeldClaims.
func Releasing(claims []string) string {
	return "Releasing the stopped Pods of " + plan.JoinFirst(claims, 10, ", ") + " first."
}

// NotReleased reports the HeldClaims after that wait.
func NotReleased(claims []string) string {
	return "The Pods of " + plan.JoinFirst(claims, 10, ", ") + " were not released. They return by themselves within two minutes, or a minute after " +
		"their grace period. If their volume was just being switched, or if they have no controller and are still terminating, " +
		"they return only when the controllers run again."
}
