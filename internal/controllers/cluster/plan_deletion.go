// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// planDeletion deletes the workers, then the control plane, then the infrastructure, each after the previous
// one is gone. If dependents are orphaned, it deletes nothing.
func planDeletion(s state) plan.Decision {
	if lifecycle.OrphansDependents(s.Cluster) {
		return removeFinalizer(s, "its dependents are orphaned")
	}
	if s.BeforeDelete.IsUsed() && !metav1.HasAnnotation(s.Cluster.ObjectMeta, runtimev1.OkToDeleteAnnotation) {
		return callBeforeDelete(s)
	}
	for _, step := range []func(state) (plan.Decision, bool){deleteWorkers, deleteControlPlane, deleteControlPlaneMachines, deleteInfrastructure} {
		if decided, done := step(s); !done {
			return decided
		}
	}
	return removeFinalizer(s, "all its objects are deleted")
}

// callBeforeDelete records the permission, so that no extension is asked about a partly deleted cluster.
func callBeforeDelete(s state) plan.Decision {
	request := hooks.LifecycleRequest{Cluster: hooks.StoredClusterOf(s.Cluster)}
	step := s.BeforeDelete.Next(s.Now, hooks.BeforeClusterDelete, plan.RefTo(kind, s.Cluster), "", request)
	if step.Failed {
		step.Message += "; to skip the hook, give the Cluster the annotation " + runtimev1.OkToDeleteAnnotation
	}
	if !step.Done {
		decided := step.Wait(clusterv1.WaitingForBeforeDeleteHookReason)
		decided.Outcome.Planned = !step.Failed
		return decided
	}
	intent := plan.IntentFor(kind, s.Cluster)
	intent.SetAnnotations(map[string]string{runtimev1.OkToDeleteAnnotation: ""})
	return plan.Act(clusterv1.WaitingForBeforeDeleteHookReason, "", plan.Apply{Object: intent, Aspect: "hooks", Reason: "hook BeforeClusterDelete is done"})
}

func removeFinalizer(s state, reason string) plan.Decision {
	if !slices.Contains(s.Cluster.Finalizers, clusterv1.ClusterFinalizer) {
		return plan.Wait(clusterv1.DeletionCompletedReason, "the other finalizers of the Cluster are not removed yet")
	}
	return plan.Act(clusterv1.DeletionCompletedReason, "", plan.RemoveFinalizer(kind, s.Cluster, clusterv1.ClusterFinalizer, reason))
}

// deleteWorkers deletes objects without a controller; the controllers delete the others.
func deleteWorkers(s state) (decided plan.Decision, done bool) {
	if len(s.Deployments)+len(s.Sets)+len(s.Pools)+len(s.workers) == 0 {
		return decided, true
	}
	var deletes []plan.Action
	for _, deployment := range s.Deployments {
		if deployment.DeletionTimestamp == nil {
			deletes = append(deletes, plan.Delete{Ref: plan.RefTo(deploymentKind, deployment), Takes: plan.Elsewhere, Reason: clusterDeleted})
		}
	}
	for _, set := range s.Sets {
		if set.DeletionTimestamp == nil && metav1.GetControllerOf(set) == nil {
			deletes = append(deletes, plan.Delete{Ref: plan.RefTo(setKind, set), Takes: plan.Elsewhere, Reason: clusterDeleted})
		}
	}
	for _, pool := range s.Pools {
		if pool.DeletionTimestamp == nil {
			deletes = append(deletes, plan.Delete{Ref: plan.RefTo(poolKind, pool), Takes: plan.Elsewhere, Reason: clusterDeleted})
		}
	}
	pools := ""
	if len(s.Pools) > 0 {
		pools = plan.Pluralize(len(s.Pools), "MachinePool", "MachinePools") + ", "
	}
	return deleteOrWait(clusterv1.WaitingForWorkersDeletionReason, pools+fmt.Sprintf("%s, %s and %s left",
		plan.Pluralize(len(s.Deployments), "MachineDeployment", "MachineDeployments"), plan.Pluralize(len(s.Sets), "MachineSet", "MachineSets"),
		plan.Pluralize(len(s.workers), "worker Machine is", "worker Machines are")), append(deletes, deleteMachines(s.workers)...)), false
}

func deleteControlPlane(s state) (plan.Decision, bool) {
	return deleteReferenced(s, s.ControlPlane, clusterv1.WaitingForControlPlaneDeletionReason, "its workers are deleted")
}

func deleteControlPlaneMachines(s state) (decided plan.Decision, done bool) {
	if len(s.controlPlaneMachines) == 0 {
		return decided, true
	}
	return deleteOrWait(clusterv1.WaitingForControlPlaneDeletionReason,
		plan.Pluralize(len(s.controlPlaneMachines), "control-plane Machine is left", "control-plane Machines are left"), deleteMachines(s.controlPlaneMachines)), false
}

func deleteInfrastructure(s state) (plan.Decision, bool) {
	return deleteReferenced(s, s.Infrastructure, clusterv1.WaitingForInfrastructureDeletionReason, "its control plane is deleted")
}

// clusterDeleted is the reason for deleting dependents.
const clusterDeleted = "its Cluster is being deleted"

func deleteMachines(all []*clusterv1.Machine) []plan.Action {
	var deletes []plan.Action
	for _, machine := range all {
		if !machines.Deleting(machine) && metav1.GetControllerOf(machine) == nil {
			deletes = append(deletes, plan.Delete{Ref: plan.RefTo(machineKind, machine), Takes: plan.Elsewhere, Reason: clusterDeleted})
		}
	}
	return deletes
}

func deleteOrWait(reason, message string, deletes []plan.Action) plan.Decision {
	if len(deletes) > 0 {
		return plan.Act(reason, message, deletes...)
	}
	return plan.Wait(reason, message)
}

// deleteReferenced deletes a referenced object that the Cluster owns. It is done when the object is gone or
// belongs to others.
func deleteReferenced(s state, referenced ReferencedObject, reason, why string) (decided plan.Decision, done bool) {
	if referenced.Err != "" && !referenced.NoKind {
		// The object may exist: the CRD's contract label can be missing for a moment.
		return plan.Block(reason, referenced.Err).RecheckAt(s.Now.Add(providerRecheck)), false
	}
	object := referenced.usableObject()
	if object == nil || !machines.Owns(s.Cluster, object) {
		return decided, true
	}
	description := object.GetKind() + " " + object.GetName()
	if object.GetDeletionTimestamp() != nil {
		return plan.Wait(reason, "waiting for the deletion of "+description), false
	}
	return plan.Act(reason, "deleting "+description, plan.Delete{
		Ref: plan.RefTo(object.GroupVersionKind(), object), Takes: losses.OfCluster(s.Cluster), Reason: "the Cluster is being deleted and " + why, NoEvent: true,
	}), false
}
