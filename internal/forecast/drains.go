// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// stuckDrains repeats the words of the Machines whose updates in place end the forecast with a drain that cannot end.
func stuckDrains(all []*clusterv1.Machine) (warnings []string) {
	for _, machine := range all {
		if record := inplace.RecordOf(machine); record.Blocked {
			warnings = append(warnings, displayName(clusterv1.MachineKind, client.ObjectKeyFromObject(machine))+" will be blocked: "+record.Detail)
		}
	}
	return warnings
}
