// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

func TestFailedDeliveryIsAWarning(t *testing.T) {
	tree := readTree(t, "objects/ready.yaml", original)
	for reason, want := range map[string]int{"": 0, delivery.ImagesNotLoadedReason: 1} {
		receipt := records.Encode(delivery.Receipt{Request: "1", Reason: reason, Message: "free some space"})
		for i := range tree.Machines {
			tree.Machines[i].Annotations = map[string]string{delivery.ReceiptAnnotation: receipt}
		}
		for name, machine := range map[string]string{"Cluster/demo": tree.Machines[0].Name, "Machine/" + tree.Machines[1].Name: tree.Machines[1].Name} {
			got := Warnings(tree, find(t, tree, name))
			if len(got) != want || want > 0 && (got[0].GetName() != machine || !strings.Contains(CauseText(got[0]), "free some space")) {
				t.Errorf("%s with the reason %q has the warnings %v; want %d", name, reason, got, want)
			}
		}
	}
}
