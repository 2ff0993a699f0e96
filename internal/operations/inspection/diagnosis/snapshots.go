// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// missingSnapshots is a warning, because the cluster runs without them. So is the lack of backups of volumes.
func missingSnapshots(object clustertree.Object) (list []Problem) {
	for _, name := range []string{etcdv1.EtcdSnapshotCurrentCondition, storagev1.VolumeBackupsCurrentCondition} {
		if missing := withStatus(object, name, metav1.ConditionFalse); missing != nil {
			list = append(list, Problem{Object: object, Condition: *missing, NeedsAction: true})
		}
	}
	return list
}
