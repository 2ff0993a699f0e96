// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// missingSnapshots is a warning, because the cluster runs without them.
func missingSnapshots(object clustertree.Object) []Problem {
	if missing := withStatus(object, etcdv1.EtcdSnapshotCurrentCondition, metav1.ConditionFalse); missing != nil {
		return []Problem{{Object: object, Condition: *missing, NeedsAction: true}}
	}
	return nil
}
