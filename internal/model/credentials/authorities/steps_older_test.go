// SPDX-License-Identifier: Apache-2.0

package authorities

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

func TestStatusOfAnOlderControllerShowsARemovedRecord(t *testing.T) {
	for message, want := range map[string]bool{
		"Step 2 of 5 (Workers trust both CAs)": true, "Not started: no maintenance window is open": false,
		"Not started: the annotations of an unfinished rotation were removed; start it again": true,
	} {
		cluster := &clusterv1.Cluster{}
		cluster.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.RotatingAuthoritiesCondition, "Any", message)}
		if WasRemoved(cluster) != want {
			t.Errorf("%q: want %t", message, want)
		}
	}
}
