// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// heldRecheck is the interval of a rollout in place that may wait for days.
const heldRecheck = 5 * time.Minute

func keepsTemplate(s state) bool {
	return s.Gate.Closed && s.Deployment != nil &&
		machines.KeepsTemplate(s.MachineSet, s.Deployment, s.ControlPlaneVersions, ptr.Deref(s.Deployment.Status.UpToDateReplicas, 0) > 0)
}

func isDamaged(machine *clusterv1.Machine) bool { return inplace.RecordOf(machine).Damaged }

// isSurgeBetweenWindows reports whether a new Machine would start a replacement. The MachineDeployment may have asked for it in the last
// window, while a preflight check failed, and is about to take that back.
func isSurgeBetweenWindows(s state) bool {
	if !s.Gate.Closed || s.Deployment == nil {
		return false
	}
	return ptr.Deref(s.Deployment.Status.Replicas, 0) >= ptr.Deref(s.Deployment.Spec.Replicas, 1)
}

// unjoinedDeletes make the correction of a template take effect between windows: Machines that have not joined run no Pods.
func unjoinedDeletes(s state) (deletes []plan.Action) {
	rolloutAwaitsWindow := s.Gate.Closed && s.creationDisabled && !s.onDelete && s.Deployment != nil
	if !rolloutAwaitsWindow || keepsTemplate(s) || machines.EqualTemplates(s.MachineSet.Spec.Template, s.Deployment.Spec.Template) {
		return nil
	}
	if ptr.Deref(s.Deployment.Spec.Paused, false) || s.SuccessorTemplateErr != "" || preflight(withDeploymentTemplate(s.Snapshot)) != nil {
		return nil // they may still join, and would get no successors
	}
	for _, machine := range s.active {
		if !machines.HasJoined(machine) {
			deletes = append(deletes, plan.Delete{
				Takes: plan.Elsewhere,
				Ref:   plan.RefTo(machineKind, machine), ResourceVersion: machine.ResourceVersion, Reason: "it has not joined, and the template has changed",
			})
		}
	}
	return deletes
}

// withDeletedTemplate shows the MachineDeployment that its own template is needed for a repair.
func withDeletedTemplate(s state, scalingUp metav1.Condition) metav1.Condition {
	if s.Gate.Closed && s.TemplateDeleted {
		scalingUp.Reason = machines.TemplateDeletedReason
	}
	return scalingUp
}
