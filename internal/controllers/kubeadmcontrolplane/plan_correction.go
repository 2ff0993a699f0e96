// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// revertTimeout is the time in which the programs that a restore has put back may start, before a correction replaces them again.
const revertTimeout = 4 * time.Minute

// needsCorrection reports whether a failed update has left a Machine broken, and nothing but another update can help it: no successor could
// join. A lost connection counts only when the Cluster reports it, because each process starts without one.
func needsCorrection(s *state, machine *machineState) bool {
	clusterIsUnreachable := s.observed && s.unreachable != ""
	if !machine.update.Damaged || !clusterIsUnreachable || precedence.UpdateOf(s.Cluster, machine.Machine) != precedence.Correction {
		return false
	}
	return isProbeFailing(s.Cluster) || restore.InProgress(s.Cluster) || s.Workload.OK() && len(s.all) == 1
}

func isProbeFailing(cluster *clusterv1.Cluster) bool {
	return conditions.HasStatus(cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition, metav1.ConditionFalse)
}

// correctBrokenMachine comes before all other steps, which need the API that it brings back.
func correctBrokenMachine(s *state) *plan.Decision {
	for _, machine := range s.staying {
		if !machine.needsCorrection || !machine.update.Active() && running(s).Holds(precedence.Correction) {
			continue
		}
		if last, _ := restore.RecordOf(s.Cluster); last != nil && last.ID == machine.update.RevertedBy && s.Now.Sub(last.Since) < revertTimeout {
			return new(restore.Hold(s.Cluster).RecheckAt(last.Since.Add(revertTimeout)))
		}
		if obstacle := machine.route.Obstacle; obstacle != "" && !machine.update.Active() {
			return new(plan.Block(inplace.NotPossibleReason, fmt.Sprintf(
				"no Machine can join without the API, and Machine %s cannot be corrected in place: %s; take that back until the API answers", machine.Name, obstacle)))
		}
		return cmp.Or(followUpdateOf(s, machine), updateMachine(s, machine))
	}
	return nil
}
