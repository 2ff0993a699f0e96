// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
)

func TestFailedRenewalNeedsActionWithoutAStrategy(t *testing.T) {
	for change, want := range map[string]bool{`"renew": true`: true, `"renew": false`: false, `"fields": "clusterConfiguration.apiServer.certSANs"`: true} {
		tree := readTree(t, "objects/ready.yaml", original)
		record := fmt.Sprintf(`{"id": "0123456789", "change": "0123456789", "step": "RolledBack", "since": "2026-01-02T03:04:05Z", %s}`, change)
		tree.Machines[0].Annotations = map[string]string{inplace.RecordAnnotation: record}
		failed := facts.Subject{Kind: clusterv1.MachineKind, Name: tree.Machines[0].Name}
		stop := outcomes.New("kubeadmcontrolplane", outcomes.Blocked, failed, clusterv1.InPlaceUpdateFailedReason, "")
		if got := !hasReacted(tree, Problem{Object: find(t, tree, "KubeadmControlPlane/demo-control-plane"), Outcome: stop}); got != want {
			t.Errorf("%s: needs action: %t", change, got)
		}
	}
}
