// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// RemoveOutdated is the advice for a record that has come back with an old manifest.
const RemoveOutdated = "remove the outdated annotation " + clusterv1.EtcdRestoreAnnotation + " from the Cluster"

// OutdatedRecord is the fact of a Cluster with that advice. It permits the removal of the record.
const OutdatedRecord facts.Name = "OutdatedRestoreRecord"

// WasRemoved reports whether only the status still shows a restore. No controller removes a Record, not even a finished one.
func WasRemoved(cluster *clusterv1.Cluster) bool {
	if cluster == nil || cluster.Annotations[clusterv1.EtcdRestoreAnnotation] != "" {
		return false
	}
	restoring := conditions.Find(cluster.Status.Conditions, clusterv1.RestoringEtcdCondition)
	_, outdated := OutdatedRecord.First(cluster.Status.Conditions)
	return restoring != nil && restoring.Status == metav1.ConditionTrue && !outdated && !foreign.AdvisesRemovalOfRestore(restoring.Message)
}

// Dismissal returns the command with which a user states that no restore is unfinished.
func Dismissal(cluster *clusterv1.Cluster) string {
	return records.Repair("cluster."+clusterv1.GroupVersion.Group, cluster, clusterv1.EtcdRestoreAnnotation+`={"id":1,"step":"Done"}`)
}

func unreadable(annotation string, cause error) error {
	return fmt.Errorf("the annotation %s of the Cluster %w", annotation, cause)
}
