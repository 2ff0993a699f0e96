// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

func TestFailedRenewalNeedsActionWithoutAStrategy(t *testing.T) {
	for change, want := range map[string]bool{`"renew": true`: true, `"renew": false`: false, `"fields": "clusterConfiguration.apiServer.certSANs"`: true} {
		tree := readTree(t, "objects/ready.yaml", original)
		record := fmt.Sprintf(`{"id": "0123456789", "change": "0123456789", "step": "RolledBack", "since": "2026-01-02T03:04:05Z", %s}`, change)
		tree.Machines[0].Annotations = map[string]string{inplace.RecordAnnotation: record}
		stop := metav1.Condition{Type: clusterv1.RollingOutCondition, Message: inplace.RetryAnnotation + "=0123456789"}
		if got := isCurrentStop(tree, find(t, tree, "KubeadmControlPlane/demo-control-plane"), stop); got != want {
			t.Errorf("%s: needs action: %t", change, got)
		}
	}
}
