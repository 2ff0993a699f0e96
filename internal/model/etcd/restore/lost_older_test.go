// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

func TestStatusOfAnOlderControllerShowsARemovedRecord(t *testing.T) {
	for message, want := range map[string]bool{
		"waiting for the API on Machine a": true,
		"Machine d has joined after this restore; remove the outdated annotation slipway.dev/etcd-restore from the Cluster": false,
	} {
		cluster := &clusterv1.Cluster{}
		cluster.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.RestoringEtcdCondition, "Any", message)}
		if WasRemoved(cluster) != want {
			t.Errorf("%q: want %t", message, want)
		}
	}
}
