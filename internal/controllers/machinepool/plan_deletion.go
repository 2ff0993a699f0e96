// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// planDeletion deletes the Machines first, so that they are drained while their hosts exist.
func planDeletion(s state) plan.Decision {
	if lifecycle.OrphansDependents(s.Pool) || !slices.Contains(s.Pool.Finalizers, clusterv1.MachinePoolFinalizer) {
		return lifecycle.Finish(kind, s.Pool, clusterv1.MachinePoolFinalizer, "its dependents are orphaned")
	}
	if len(s.owned) > 0 {
		decided := lifecycle.DeleteDependents(kind, s.Pool, clusterv1.MachinePoolFinalizer, machineKind, s.owned,
			fmt.Sprintf("waiting for the deletion of %s: %s", plan.Pluralize(len(s.owned), "Machine", "Machines"), plan.JoinFirst(machines.Names(s.owned), 3, ", ")))
		decided = volumes.Spare(decided, s.Cluster, s.owned)
		if updates := machineUpdates(s); len(decided.Actions) == 0 && len(updates) > 0 {
			return plan.Act(clusterv1.DeletingReason, decided.Outcome.Message, updates...)
		}
		return decided
	}
	if pending := cmp.Or(deleteObject(s, s.Infrastructure), deleteObject(s, s.Bootstrap), deleteNodes(s)); pending != nil {
		return *pending
	}
	return lifecycle.Finish(kind, s.Pool, clusterv1.MachinePoolFinalizer, "all its objects are deleted")
}

// deleteObject returns nil if the object is gone or does not belong to the pool.
func deleteObject(s state, referenced ReferencedObject) *plan.Decision {
	if referenced.Err != "" && !referenced.NoKind {
		return new(plan.Block(clusterv1.DeletingReason, referenced.Err).RecheckAt(s.Now.Add(recheckInterval)))
	}
	object := referenced.Object
	if object == nil || !metav1.IsControlledBy(object, s.Pool) {
		return nil
	}
	message := fmt.Sprintf("waiting for the deletion of %s %s", object.GetKind(), object.GetName())
	if object.GetDeletionTimestamp() != nil {
		return new(plan.Wait(clusterv1.DeletingReason, message))
	}
	return new(plan.Act(clusterv1.DeletingReason, message, plan.Delete{
		Ref: plan.RefTo(object.GroupVersionKind(), object), Takes: plan.Elsewhere, Reason: "its MachinePool is being deleted",
	}))
}

// deleteNodes returns nil if no Nodes are left, or if they cannot be deleted within the timeout. The Nodes of an orphaned
// infrastructure pool stay, because their hosts do.
func deleteNodes(s state) *plan.Decision {
	if s.Cluster == nil || s.Cluster.DeletionTimestamp != nil || s.Infrastructure.Object != nil {
		return nil
	}
	timeout := time.Duration(ptr.Deref(s.template.Deletion.NodeDeletionTimeoutSeconds, clusterv1.DefaultNodeDeletionTimeoutSeconds)) * time.Second
	expired := timeout > 0 && s.Now.Sub(s.Pool.DeletionTimestamp.Time) >= timeout
	if !s.Nodes.OK() && !expired && len(s.providerIDs) > 0 {
		return new(plan.Wait(clusterv1.DeletingReason, "the Nodes cannot be read: "+s.Nodes.Err).RecheckAt(s.Now.Add(recheckInterval)))
	}
	var deletes []plan.Action
	for _, node := range managedNodes(s) {
		deletes = append(deletes, deleteNode(s, node))
	}
	const minAttempts = 3
	if len(deletes) == 0 || expired && slices.ContainsFunc(deletes, s.LastFailure.Of) && s.LastFailure.Count >= minAttempts {
		return nil
	}
	return new(plan.Act(clusterv1.DeletingReason, "deleting its Nodes", deletes...))
}
