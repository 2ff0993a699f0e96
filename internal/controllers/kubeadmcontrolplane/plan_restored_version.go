// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"slices"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// upgradeRestoredData follows the restore of a snapshot from before an upgrade. It does not wait for healthy Machines, because the data may
// lack the binding through which their etcd is checked.
func upgradeRestoredData(s *state) *plan.Decision {
	version := s.ControlPlane.Spec.Version
	record, _ := restore.RecordOf(s.Cluster)
	restoredFromSnapshot := record != nil && record.Snapshot != nil
	changesVersion := func(machine *machineState) bool { return machine.Spec.Version != version || machine.update.Step != "" }
	if !restoredFromSnapshot || !s.Addons.Observed || slices.ContainsFunc(s.all, changesVersion) {
		return nil
	}
	if uploaded, problem := uploadedConfiguration(s.Snapshot); problem != nil || uploaded.KubernetesVersion() == version {
		return nil
	}
	return updateClusterConfiguration(s)
}
