// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// waitForSnapshot delays a minor upgrade, which cannot be undone, until controller etcdsnapshot has saved the data for it. A failed
// Machine is still replaced: a broken store must not cost the quorum.
func waitForSnapshot(s *state) *plan.Decision {
	record, _ := snapshots.RecordOf(s.Cluster)
	if !snapshots.HasPolicy(s.Cluster) || precedence.Decide(nextOperation(s), precedence.UpgradeSnapshot) != precedence.Waits {
		return nil
	}
	if s.asRunning().keepsVersion && (len(s.active) < s.replicas || len(machinesYetToJoin(s)) > 0) {
		return nil
	}
	var versions []string
	for _, machine := range s.all {
		versions = append(versions, inplace.DataVersion(machine.Machine))
	}
	if !snapshots.DelaysUpgrade(s.Cluster, s.ControlPlane, versions) {
		return nil
	}
	wayOut := fmt.Sprintf("To upgrade without one, annotate Cluster %s with %s=%s",
		s.Cluster.Name, etcdv1.UpgradeWithoutSnapshotAnnotation, s.ControlPlane.Spec.Version)
	// A single failure often passes, and a blocked control plane ends the commands that wait for it.
	if record.Failures > 1 && record.Failed.Upgrade == snapshots.PendingUpgrade(s.ControlPlane, versions) {
		return new(plan.Block(etcdv1.SnapshotFailedReason, fmt.Sprintf("the snapshot of etcd before the upgrade fails: %s. %s", record.Failed.Problem, wayOut)))
	}
	return new(plan.Wait("WaitingForSnapshot", "waiting for a snapshot of etcd. "+wayOut))
}
