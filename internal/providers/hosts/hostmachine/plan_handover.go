// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"fmt"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// handoverHook is this provider's pre-terminate hook. The control plane removes a machine's etcd member after all other hooks, and its
// API server then returns errors. The hook stays until the clients and the virtual IP have moved to another control plane.
const handoverHook = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/slipway-hosts"

// maxHandoverAttempts limits the attempts. The deletion then continues without a handover.
const maxHandoverAttempts = 3

func addHandoverHook(s Snapshot) (hook plan.Action, needed bool) {
	if hasHandoverHook(s.Machine) || !machines.IsControlPlane(s.Machine) {
		return nil, false
	}
	intent := plan.IntentFor(machineKind, s.Machine)
	intent.SetAnnotations(map[string]string{handoverHook: ""})
	return plan.Apply{Object: intent, Aspect: "handover", Reason: "so that its clients move to another control plane before its etcd member is removed"}, true
}

// planHandover decides the next actions while the Machine is terminating and the HostMachine is not.
func planHandover(s Snapshot) plan.Decision {
	wait := plan.Wait("MachineDeleting", fmt.Sprintf("Machine %s is being deleted", s.Machine.Name))
	if !hasHandoverHook(s.Machine) {
		if phase := bootstrapPhase(s); !bootstrapped(s.HostMachine) && phase != cloudconfig.NotStarted && phase != cloudconfig.Failed {
			return wait.RecheckAt(s.Now.Add(recheckInterval)) // the control plane waits to learn whether a member has joined
		}
		return wait
	}
	if why := skipHandover(s); why != "" {
		return plan.Act("HandingOver", "", removeHandoverHook(s, why))
	}
	if !awaitsHooks(s.Machine) {
		return wait
	}
	if s.OtherControlPlanes == 0 {
		return plan.Wait("WaitingForSuccessor", wait.Outcome.Message+", and its API server keeps running until another control plane serves")
	}
	return plan.Act("HandingOver", "",
		operations.Do(operations.HandOver{On: on(s)}, "its Machine is being deleted"), removeHandoverHook(s, "its clients have moved"))
}

// skipHandover returns why the deletion continues without a handover; empty if it does not.
func skipHandover(s Snapshot) string {
	switch {
	case s.Cluster == nil || s.Cluster.DeletionTimestamp != nil:
		return "its Cluster is being deleted"
	case !holdsActiveClaim(s):
		return "it has no Host"
	case s.OtherControlPlanes == 0 && !machines.HasControlPlaneHook(s.Machine):
		return "there is no other control plane for its clients, and none will be created"
	case isUnreachable(s.Host):
		return "its Host cannot be reached"
	case s.LastFailure.OfOperation(operations.HandOver{}) && s.LastFailure.Count >= maxHandoverAttempts:
		return "the handover fails: " + s.LastFailure.Message
	}
	return ""
}

// awaitsHooks reports whether a Machine's deletion has come to the pre-terminate hooks.
func awaitsHooks(machine *clusterv1.Machine) bool {
	deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
	return deleting != nil && deleting.Reason == clusterv1.WaitingForPreTerminateHookReason
}

func hasHandoverHook(machine *clusterv1.Machine) bool {
	if machine == nil {
		return false
	}
	_, found := machine.Annotations[handoverHook]
	return found
}

func removeHandoverHook(s Snapshot, reason string) plan.Action {
	return plan.RemoveAnnotation(machineKind, s.Machine, handoverHook, reason)
}
