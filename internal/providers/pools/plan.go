// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// batchSize limits the hosts that one plan creates, deletes or updates, so that the next plan follows the latest replicas. It
// also limits the hosts without a Machine: the pool stops when the governor refuses more Machines.
const batchSize = 25

var (
	machineKind     = clusterv1.GroupVersion.WithKind("Machine")
	machinePoolKind = clusterv1.GroupVersion.WithKind("MachinePool")
)

// Plan decides the next actions for a DockerMachinePool or DevMachinePool.
func Plan(snapshot Snapshot) plan.Plan[infrav1.MachinePoolStatus] {
	s := newState(snapshot)
	decided := decide(s)
	decided.Recheck = plan.Earliest(decided.Recheck, gateRecheck(s))
	return plan.New(decided, status(s, decided.Outcome))
}

func decide(s state) plan.Decision {
	if paused, why := s.paused(); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	switch {
	case s.StaleOwners:
		return plan.Wait(clusterv1.DeletingReason, "waiting for the cache to show the current owners of its machines").RecheckAt(s.Now.Add(time.Second))
	case s.Pool.DeletionTimestamp != nil:
		return planDeletion(s)
	case !s.inUse():
		return plan.Wait("WaitingForMachinePool", fmt.Sprintf("no MachinePool uses this %s; name it in spec.template.spec.infrastructureRef of one, or delete it", s.kind.Kind))
	case s.Cluster == nil:
		return lifecycle.WaitForCluster("WaitingForCluster", s.MachinePool.Spec.ClusterName, s.MachinePool, clusterv1.MachinePoolFinalizer)
	case s.MachinePool.DeletionTimestamp != nil || s.Cluster.DeletionTimestamp != nil:
		return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("MachinePool %s or its Cluster is being deleted", s.MachinePool.Name))
	case !slices.Contains(s.Pool.Finalizers, s.Kinds.PoolFinalizer()):
		return plan.Act("Claiming", "", plan.AddFinalizer(s.kind, s.Pool, s.Kinds.PoolFinalizer()))
	}
	if adopted := adoptions(s); len(adopted) > 0 {
		return plan.Act("Adopting", "", adopted...)
	}
	if hold := precedence.Hold(precedence.Rollout, s.Cluster); hold != nil {
		return *hold
	}
	decided := reconcileReplicas(s)
	// The governor refuses whole plans, so these updates do not share one with creates and deletes.
	if updates := slices.Concat(recordOrdinal(s, s.deleting), updateProviderIDs(s), markOutdated(s)); len(updates) > 0 {
		return plan.Act(decided.Outcome.Reason, decided.Outcome.Message, updates...)
	}
	return decided
}

// reconcileReplicas deletes surplus hosts and creates missing ones. Without actions it explains the state.
func reconcileReplicas(s state) plan.Decision {
	if problem := machines.AboveMaximum(s.replicas, clusterv1.MaxReplicas); problem != "" {
		return plan.Block("TooManyReplicas", fmt.Sprintf("MachinePool %s: %s", s.MachinePool.Name, problem))
	}
	if pool := s.MachinePool; !machines.ReplicasManagedExternally(pool) &&
		machines.SetAutoscalerReplicas(machinePoolKind, pool, pool.Spec.Replicas, pool.Status.Replicas, pool.Status.ObservedGeneration) != nil {
		return plan.Wait("WaitingForMachinePool", fmt.Sprintf("spec.replicas of MachinePool %s is a default, which its controller replaces", pool.Name))
	}
	if surplus := surplusHosts(s); len(surplus) > 0 {
		return plan.Act(clusterv1.ScalingDownReason, "", append(recordOrdinal(s, surplus), deleteHosts(s, surplus, "the pool has enough other machines")...)...)
	}
	if unjoined := unjoinedHosts(s); len(unjoined) > 0 {
		return plan.Act(clusterv1.RollingOutReason, "", append(recordOrdinal(s, unjoined), deleteHosts(s, unjoined, "it is outdated and has not joined")...)...)
	}
	// A rollout has one extra host. Hosts count until they are gone, so a blocked drain also stops the rollout.
	room := s.replicas + min(len(s.outdated), 1) - len(s.all)
	if waitsForWindow(s) {
		room = s.replicas - len(s.all)
	}
	if missing := min(s.replicas-len(s.current), room); missing > 0 {
		return scaleUp(s, missing)
	}
	switch hold := holdSurplus(s); {
	case hold != nil:
		return *hold
	case len(s.deleting) > 0:
		return plan.Wait("MachinesDeleting", "waiting for the deletion of "+describe(s.deleting))
	case waitsForWindow(s) && len(s.all) == s.replicas:
		return *s.Gate.Hold()
	case len(s.outdated) > 0:
		return plan.Wait(clusterv1.RollingOutReason, fmt.Sprintf("%d of the machines are outdated; waiting for the availability of %s",
			len(s.outdated), describe(where(s.current, func(h *host) bool { return !h.available }))))
	default:
		return plan.Converge(clusterv1.ProvisionedReason)
	}
}

func describe(list []*host) string {
	return plan.Pluralize(len(list), "machine", "machines") + ": " + plan.JoinFirst(namesOf(list), 3, ", ")
}

func firstBatch(list []*host) []*host { return list[:min(len(list), batchSize)] }

// adoptions make the pool the owner of hosts. They remove an earlier pool, whose deletion would otherwise delete the hosts.
func adoptions(s state) []plan.Action {
	var actions []plan.Action
	for _, h := range firstBatch(where(s.all, func(h *host) bool { return !s.owns(h) })) {
		owners := slices.DeleteFunc(slices.Clone(h.OwnerReferences), func(owner metav1.OwnerReference) bool { return owner.Kind == s.kind.Kind })
		actions = append(actions, plan.Patch{Ref: plan.RefTo(s.hostKind, h), Reason: "it belongs to the same MachinePool", Operations: []plan.PatchOperation{
			{Op: "test", Path: "/metadata/resourceVersion", Value: h.ResourceVersion},
			{Op: "add", Path: "/metadata/ownerReferences", Value: append(owners, *plan.OwnerReference(s.kind, s.Pool, false))},
		}})
	}
	return actions
}

// providerIDs includes hosts that are being deleted: by the contract, a Node may be deleted as soon as it is not listed.
func providerIDs(s state) []string {
	var ids []string
	for _, h := range s.all {
		if h.Spec.ProviderID != "" {
			ids = append(ids, h.Spec.ProviderID)
		}
	}
	return ids
}

func updateProviderIDs(s state) []plan.Action {
	ids := providerIDs(s)
	if slices.Equal(ids, s.Pool.Spec.ProviderIDList) {
		return nil
	}
	// An empty list is stated too, because the field has another manager after a restore.
	list := make([]any, len(ids))
	for i, id := range ids {
		list[i] = id
	}
	intent := plan.IntentFor(s.kind, s.Pool)
	intent.Object["spec"] = map[string]any{"providerID": "slipway://" + s.Pool.Namespace + "/" + s.Pool.Name, "providerIDList": list}
	return []plan.Action{plan.Apply{Object: intent, Reason: "its machines have changed"}}
}

// markOutdated updates the annotation from which Machines get their condition UpToDate.
func markOutdated(s state) []plan.Action {
	const key = clusterv1.PoolMachineOutdatedAnnotation
	var actions []plan.Action
	for _, h := range firstBatch(where(slices.Concat(s.current, s.outdated), func(h *host) bool { return h.Annotations[key] != h.difference })) {
		if h.difference == "" {
			actions = append(actions, plan.RemoveAnnotation(s.hostKind, h, key, "it matches the pool again"))
			continue
		}
		intent := plan.IntentFor(s.hostKind, h)
		intent.SetAnnotations(map[string]string{key: h.difference})
		actions = append(actions, plan.Apply{Object: intent, Aspect: "outdated", Reason: h.difference})
	}
	return actions
}

func planDeletion(s state) plan.Decision {
	active := slices.Concat(s.current, s.outdated)
	switch hold := holdForVolumes(volumes.MoveData, active); {
	case len(s.all) == 0:
		return lifecycle.Finish(s.kind, s.Pool, s.Kinds.PoolFinalizer(), "all its machines are gone")
	case lifecycle.OrphansDependents(s.Pool):
		return plan.Wait(clusterv1.DeletingReason, "it is deleted without its machines: waiting for the garbage collector to remove the owner references from them")
	case s.MachinePool != nil && s.MachinePool.DeletionTimestamp == nil && !s.inUse() && s.MachinePool.Spec.Template.Spec.InfrastructureRef.Kind == s.kind.Kind:
		return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("waiting for %s %s to adopt %s", s.kind.Kind, s.MachinePool.Spec.Template.Spec.InfrastructureRef.Name, describe(s.all)))
	case hold != nil && volumes.Applies(s.Cluster):
		return *hold
	case len(active) > 0:
		return plan.Act(clusterv1.DeletingReason, "", deleteHosts(s, firstBatch(active), fmt.Sprintf("its %s is being deleted", s.kind.Kind))...)
	default:
		return plan.Wait(clusterv1.DeletingReason, "waiting for the deletion of "+describe(s.all))
	}
}
