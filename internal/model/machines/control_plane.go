// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// OtherServingControlPlanes counts the other control plane Machines of the same cluster that serve its API. Pods and
// clients can move there when this Machine is deleted.
//
// All controllers that remove something from a control plane Machine use this function. Otherwise one could wait for a
// replacement that another one prevents.
func OtherServingControlPlanes(all []clusterv1.Machine, machine *clusterv1.Machine) int {
	count := 0
	for i := range all {
		other := &all[i]
		if other.UID != machine.UID && other.Spec.ClusterName == machine.Spec.ClusterName && ServesAPI(other) {
			count++
		}
	}
	return count
}

// ServesAPI reports whether a control plane Machine serves the API of its cluster and is not being deleted. A component
// that is reported as unhealthy means no. Without any report a Node is sufficient.
func ServesAPI(machine *clusterv1.Machine) bool {
	if inplace.RecordOf(machine).Restarts() || hostcare.RecordOf(machine).MayBeOff() {
		return false
	}
	return IsControlPlane(machine) && !Deleting(machine) && machine.Status.NodeRef.IsDefined() && !slices.ContainsFunc(componentConditions, func(component string) bool {
		condition := conditions.Find(machine.Status.Conditions, component)
		return condition != nil && condition.Status != metav1.ConditionTrue
	})
}

var componentConditions = []string{
	controlplanev1.APIServerPodHealthyCondition, controlplanev1.ControllerManagerPodHealthyCondition, controlplanev1.SchedulerPodHealthyCondition,
	controlplanev1.EtcdPodHealthyCondition, controlplanev1.EtcdMemberHealthyCondition,
}

// HasControlPlaneHook reports whether the control plane still needs the host of a Machine. It removes its hook once the
// host can be deleted, for example because the whole control plane is deleted.
func HasControlPlaneHook(machine *clusterv1.Machine) bool {
	_, ok := machine.Annotations[controlplanev1.PreTerminateHookCleanupAnnotation]
	return ok
}

// WaitingForSuccessorReason is that of a deleted Machine which stays until another control plane serves.
const WaitingForSuccessorReason = "WaitingForSuccessor"
