// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// maxHandoverAttempts limits the attempts. The deletion then continues without a handover.
const maxHandoverAttempts = 3

var machineKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)

// Hook is a provider's pre-terminate hook. The control plane removes a machine's etcd member after all other hooks, and its API server then
// returns errors. So the hook stays until the clients have moved to another control plane.
type Hook string

// On reports whether a Machine, which may be nil, has the hook.
func (h Hook) On(machine *clusterv1.Machine) bool {
	return machine != nil && metav1.HasAnnotation(machine.ObjectMeta, string(h))
}

// Add gives the hook to a control plane that lacks it.
func (h Hook) Add(machine *clusterv1.Machine, reason string) (action plan.Action, needed bool) {
	if h.On(machine) || !machines.IsControlPlane(machine) {
		return nil, false
	}
	intent := plan.IntentFor(machineKind, machine)
	intent.SetAnnotations(map[string]string{string(h): ""})
	return plan.Apply{Object: intent, Aspect: "handover", Reason: reason}, true
}

// Remove releases a Machine.
func (h Hook) Remove(machine *clusterv1.Machine, reason string) plan.Action {
	return plan.RemoveAnnotation(machineKind, machine, string(h), reason)
}

// Handover has the facts about a Machine that is being deleted.
type Handover struct {
	Hook    Hook
	Cluster *clusterv1.Cluster
	Machine *clusterv1.Machine
	// Bootstrapped is true if kubeadm has succeeded on the machine.
	Bootstrapped bool
	// Others is machines.OtherServingControlPlanes.
	Others int
	// Impossible explains why the provider cannot reach the machine; empty if it can.
	Impossible string
	// Operation has the type of the provider's handover. Failures of other actions do not count as attempts.
	Operation   plan.Operation
	LastFailure *plan.Failure
}

// Hold waits, or releases the Machine without a handover. It returns nil when the provider has to move the clients.
func (h Handover) Hold() *plan.Decision {
	deleting := fmt.Sprintf("Machine %s is being deleted", h.Machine.Name)
	add, lacksHook := h.Hook.Add(h.Machine, "it was deleted during its bootstrap, and serves until a successor has joined")
	switch why := h.skipReason(); {
	case lacksHook && why == "" && h.Bootstrapped && h.Others == 0:
		return new(plan.Act("MachineDeleting", "", add))
	case h.Hook.On(h.Machine) && why != "":
		return new(plan.Act("HandingOver", "", h.Hook.Remove(h.Machine, why)))
	case !h.Hook.On(h.Machine) || !AwaitsHooks(h.Machine):
		return new(plan.Wait("MachineDeleting", deleting))
	case h.Others == 0:
		return new(plan.Wait("WaitingForSuccessor", deleting+", and its API server keeps running until another control plane serves"))
	}
	return nil
}

func (h Handover) skipReason() string {
	switch {
	case h.Cluster == nil || h.Cluster.DeletionTimestamp != nil:
		return "its Cluster is being deleted"
	case h.Others == 0 && !machines.HasControlPlaneHook(h.Machine):
		return "there is no other control plane for its clients, and none will be created"
	case h.Impossible == "" && h.LastFailure.OfOperation(h.Operation) && h.LastFailure.Count >= maxHandoverAttempts:
		return "the handover fails: " + h.LastFailure.Message
	}
	return h.Impossible
}

// AwaitsHooks reports whether a Machine's deletion has come to the pre-terminate hooks.
func AwaitsHooks(machine *clusterv1.Machine) bool {
	deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
	return deleting != nil && deleting.Reason == clusterv1.WaitingForPreTerminateHookReason
}
