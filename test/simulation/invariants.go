// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/governor"
)

// Violation reports an invariant that did not hold.
type Violation struct {
	Invariant string
	Message   string
	// At is the time since the start of the run.
	At time.Duration
}

// Invariants by name. docs/concepts/reliability.md explains each of them.
const (
	invariantPlanRules                = "plans follow the plan rules"
	invariantSimulator                = "the simulated environment works"
	invariantCacheUnmodified          = "cached objects are not modified"
	invariantOneControlPlane          = "kubeadm init runs once"
	invariantNoPanic                  = "no controller panics"
	invariantNoSecretExposed          = "no secret is exposed"
	invariantEtcdQuorum               = "etcd keeps its quorum"
	invariantOneMemberChange          = "one etcd membership change at a time"
	invariantMemberBeforeHost         = "an etcd member is removed before its host"
	invariantJoiningMemberKept        = "a joining etcd member is kept"
	invariantLeaderHandover           = "the etcd leader hands over before its removal"
	invariantOneInstance              = "one instance per Machine"
	invariantMaxMachines              = "no more Machines than replicas and surge"
	invariantMinAvailable             = "enough Machines stay available"
	invariantOneSetPerTemplate        = "one MachineSet per template"
	invariantNoCreateWhileDeleting    = "nothing is created for a terminating owner"
	invariantForeignObjects           = "objects of others are left alone"
	invariantNoDuplicateCreate        = "no object is created twice"
	invariantOwnerReference           = "created objects have an owner"
	invariantPaused                   = "nothing changes while paused"
	invariantNoLeftovers              = "a deleted Machine leaves nothing behind"
	invariantAuthoritiesKept          = "certificate authorities are kept"
	invariantMutualTrust              = "machines trust each other"
	invariantVersionSkew              = "versions stay within the supported skew"
	invariantNoRemediationUnreachable = "no remediation while the cluster is unreachable"
	invariantEviction                 = "Pods are evicted before their host is deleted"
	invariantDeleteAnnotation         = "Machines with the delete annotation are deleted first"
	invariantBoundedWork              = "the number of reconciles is bounded"
	invariantGovernorIdle             = "the governor stops no legitimate change"
	invariantObservedGeneration       = "observedGeneration was really observed"
	invariantConvergence              = "the clusters converge"
	invariantNoIdleWrites             = "settled clusters cause no writes"
	invariantWakeup                   = "a change triggers every affected controller"
	invariantMetadataReplacesNothing  = "changed labels of a class replace no machine"
	invariantWaveSize                 = "a wave never exceeds its size"
	invariantHookOrder                = "each step follows its hook"
	invariantExternalPatch            = "no template lacks its external patch"
	invariantNoOrphans                = "a class leaves no orphans"
	invariantOneMachinePerHost        = "one machine per host"
	invariantOneBootstrap             = "a claim has one bootstrap, on a clean host"
	invariantNodeKept                 = "the host of a living machine is not cleaned or stopped"
	invariantNotAvailable             = "a host that may run a node is not free"
	invariantQuarantineKept           = "only a release ends a quarantine"
	invariantOneSideActs              = "only one management cluster acts"
	invariantMoveKeepsMachines        = "a move replaces and loses no machine"
	invariantOneSideComplete          = "each cluster ends complete on one side"
	invariantStaysPaused              = "a paused cluster stays paused"
	invariantMoveEnds                 = "a move without faults ends"
	invariantOneUpdate                = "one update at a time"
	invariantMachinesKept             = "InPlaceOnly replaces no Machine"
	invariantMinorDrains              = "minor versions drain"
	invariantCordonKept               = "the cordon of a user stays"
	invariantFailureStops             = "a failure stops the rollout"
	invariantOneAttempt               = "one attempt for each change"
	invariantOneRenewal               = "one update for each expiry"
	invariantNoReturn                 = "no rollback after the point of no return"
	invariantRestartAllowed           = "health checks leave a restarting Machine alone"
	invariantRecordedSpec             = "a node runs its recorded spec"
	invariantOneWritableEtcd          = "one writable etcd cluster"
	invariantFenced                   = "no restore without a fence"
	invariantJustifiedRestore         = "no restore begins in vain"
	invariantWorkersKept              = "a restore replaces no healthy worker"
	invariantDefragmentation          = "defragmentation waits for its turn"
	invariantVolumesKept              = "no volume is lost unasked"
	invariantConsentFirst             = "owners wait for consent"
	invariantAdviceWorks              = "advice works"
	invariantCureFirst                = "the API returns without the API"
)

// maxReconciles limits the reconciles of all controllers in one run.
const maxReconciles = 12000

// gracePeriod is how old the knowledge of a controller may be before an invariant holds it responsible.
const gracePeriod = 90 * time.Second

// invariants checks the state of the clusters and the cache of the acting process. It never looks at
// the reasoning of a plan.
type invariants struct {
	sim *simulation
	// instanceCount is the number of instances ever created, by the first UID of their Machine.
	instanceCount map[types.UID]int
	// cleanupBlocked contains the names of Machines that were deleted while something prevented the
	// cleanup of their Node and token.
	cleanupBlocked map[string]bool
	// createdBy maps the UID of an object to the process that received the response of its creation.
	createdBy map[types.UID]*process
	// deletedByUser contains the Machines that were not deleted by a controller.
	deletedByUser map[types.UID]bool
}

func newInvariants(sim *simulation) *invariants {
	return &invariants{
		sim: sim, instanceCount: map[types.UID]int{}, deletedByUser: map[types.UID]bool{}, createdBy: map[types.UID]*process{},
		cleanupBlocked: map[string]bool{},
	}
}

func (inv *invariants) checkReconcile(result engine.ReconcileResult) {
	sim := inv.sim
	if len(result.Violations) > 0 {
		sim.reportViolation(invariantPlanRules, "%s: %s", sim.actor, strings.Join(result.Violations, "; "))
	}
	if result.Failure != nil && strings.HasSuffix(result.Failure.Reason, governor.HeldReason) {
		sim.reportViolation(invariantGovernorIdle, "%s: %s", sim.actor, result.Failure.Message)
	}
	inv.checkNoSecret(result.Outcome.Message, "an outcome")
	for _, action := range result.Applied {
		inv.checkNoSecret(action.String(), "an action")
		inv.checkNoSecret(action.GetReason(), "a reason")
	}
}

func (inv *invariants) checkWrite(before, after *unstructured.Unstructured) {
	actor := inv.sim.actor
	if actor.process == nil {
		if after != nil && after.GetKind() == machineKind.Kind && after.GetDeletionTimestamp() != nil {
			inv.deletedByUser[after.GetUID()] = true
		}
		return
	}
	object := after
	if after == nil {
		object = before
	}
	followsClass := actor.kind == classKind.Kind && object.GetKind() == clusterKind.Kind
	if object.GetNamespace() != actor.key.Namespace && !followsClass || strings.HasPrefix(object.GetName(), "decoy") {
		inv.sim.reportViolation(invariantForeignObjects, "%s writes %s/%s", actor, object.GetNamespace(), kindAndName(object))
	}
	inv.checkAuthority(before, after)
	inv.checkFinalizers(before, after)
	inv.checkWave(before, after)
	if after != nil {
		inv.checkStatus(before, after)
	}
	if !onlyStatusChanged(before, after) {
		inv.checkPaused(object)
	}
	if after == nil && before.GetKind() == machineKind.Kind {
		inv.checkMachineGone(before)
	}
	switch {
	case before == nil:
		inv.checkCreated(after)
	case after == nil || (before.GetDeletionTimestamp() == nil && after.GetDeletionTimestamp() != nil):
		inv.checkDeleted(before)
	}
}

// checkFinalizers checks that controllers remove no finalizers of users.
func (inv *invariants) checkFinalizers(before, after *unstructured.Unstructured) {
	if before == nil {
		return
	}
	for _, finalizer := range before.GetFinalizers() {
		if strings.HasPrefix(finalizer, userFinalizerPrefix) && (after == nil || !slices.Contains(after.GetFinalizers(), finalizer)) {
			inv.sim.reportViolation(invariantForeignObjects, "%s removes the finalizer %s from %s", inv.sim.actor, finalizer, kindAndName(before))
		}
	}
}

func onlyStatusChanged(before, after *unstructured.Unstructured) bool {
	return before != nil && after != nil && before.GetGeneration() == after.GetGeneration() &&
		maps.Equal(before.GetLabels(), after.GetLabels()) && maps.Equal(before.GetAnnotations(), after.GetAnnotations()) &&
		slices.Equal(before.GetFinalizers(), after.GetFinalizers()) && len(before.GetOwnerReferences()) == len(after.GetOwnerReferences())
}

// checkStatus checks the status that users see.
func (inv *invariants) checkStatus(before, after *unstructured.Unstructured) {
	status, _ := after.Object["status"].(map[string]any)
	if after.GetKind() == secretKind.Kind || status == nil {
		return
	}
	eachString(status, func(text string) { inv.checkNoSecret(text, "the status") })
	if after.GetKind() == machineKind.Kind && before != nil {
		previous, _ := condition(before, clusterv1.OwnerRemediatedCondition)
		if current, _ := condition(after, clusterv1.OwnerRemediatedCondition); previous == "" && current != "" {
			inv.checkRemediation(after)
		}
	}
	observed, _, _ := unstructured.NestedInt64(status, "observedGeneration")
	cached := findSame(inv.sim.actor.process.cache, after)
	if cached != nil && observed > cached.GetGeneration() {
		previous, _, _ := unstructured.NestedInt64(statusOf(before), "observedGeneration")
		if previous != observed {
			inv.sim.reportViolation(invariantObservedGeneration, "%s shows observedGeneration %d, but its controller has only seen %d", kindAndName(after), observed, cached.GetGeneration())
		}
	}
}

func statusOf(object *unstructured.Unstructured) map[string]any {
	if object == nil {
		return nil
	}
	status, _ := object.Object["status"].(map[string]any)
	return status
}

// checkPaused checks that a process writes nothing but statuses once its cache shows that the Cluster
// is paused.
func (inv *invariants) checkPaused(object *unstructured.Unstructured) {
	actor := inv.sim.actor
	cluster := inv.sim.observedByActor(clusterKind.GroupKind(), inv.sim.clusterOfWrite(object))
	if cluster != nil && isPausedCluster(cluster) {
		inv.sim.reportViolation(invariantPaused, "%s writes %s", actor, kindAndName(object))
	}
}

func (inv *invariants) checkCreated(object *unstructured.Unstructured) {
	sim, actor := inv.sim, inv.sim.actor
	if len(object.GetOwnerReferences()) == 0 {
		sim.reportViolation(invariantOwnerReference, "%s creates %s without an owner reference", actor, kindAndName(object))
	}
	for _, reference := range object.GetOwnerReferences() {
		group, _, _ := strings.Cut(reference.APIVersion, "/")
		key := types.NamespacedName{Namespace: object.GetNamespace(), Name: reference.Name}
		for _, kind := range sim.store.Kinds() {
			if kind.Group != group || kind.Kind != reference.Kind {
				continue
			}
			owner := sim.observedByActor(kind, key)
			if owner != nil && owner.GetUID() == reference.UID && owner.GetDeletionTimestamp() != nil {
				sim.reportViolation(invariantNoCreateWhileDeleting, "%s creates %s for %s, which is terminating", actor, kindAndName(object), kindAndName(owner))
			}
		}
	}
	if cluster := sim.observedByActor(clusterKind.GroupKind(), clusterKey); cluster != nil && cluster.GetDeletionTimestamp() != nil && object.GetKind() == machineKind.Kind {
		sim.reportViolation(invariantNoCreateWhileDeleting, "%s creates %s while the Cluster is terminating", actor, kindAndName(object))
	}
	switch object.GetKind() {
	case machineKind.Kind:
		inv.checkMachineCount(object)
	case clusterv1.MachineSetKind:
		inv.checkOneSetPerTemplate(object)
	}
}

func (inv *invariants) checkDeleted(object *unstructured.Unstructured) {
	sim, actor := inv.sim, inv.sim.actor
	inv.checkDeletedUID(object, findSame(actor.process.cache, object))
	owned := slices.ContainsFunc(object.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.Name == actor.key.Name })
	orphaned := object.GetKind() == machineKind.Kind || object.GetKind() == clusterv1.MachineSetKind
	if !owned && object.GetKind() != actor.kind && orphaned && !inv.rotatesPoolMachine(object) && !sim.recovery.removesControlPlane(object) {
		sim.reportViolation(invariantForeignObjects, "%s deletes %s, which it does not own", actor, kindAndName(object))
	}
	machine, ok := sim.store.Typed(object).(*clusterv1.Machine)
	if !ok {
		return
	}
	owner := metav1.GetControllerOf(machine)
	if owner == nil || inv.clusterDeleting() {
		return
	}
	switch owner.Kind {
	case clusterv1.MachineSetKind:
		inv.checkDeleteAnnotation(machine, owner)
		inv.checkAvailable(machine, owner)
	case poolKind.Kind:
		inv.checkPoolAvailable(machine)
	}
}

// checkDeletedUID checks that the deleted object is the one that the process had seen, and not a later
// one of the same name.
func (inv *invariants) checkDeletedUID(deleted, cached *unstructured.Unstructured) {
	if cached != nil && cached.GetUID() != deleted.GetUID() {
		inv.sim.reportViolation(invariantForeignObjects, "%s is deleted in place of an earlier object of that name", kindAndName(deleted))
	}
}

// checkCreateResponse checks that no process creates an object again that it created before. The
// process must wait until its cache shows the first one.
func (inv *invariants) checkCreateResponse(c *apiClient, object client.Object, err error) {
	if err == nil {
		inv.createdBy[object.GetUID()] = c.process
	}
	if !apierrors.IsAlreadyExists(err) {
		return
	}
	existing := findSame(inv.sim.store, object)
	if existing != nil && !c.workload && inv.createdBy[existing.GetUID()] == c.process && !isTargetSecret(existing) {
		inv.sim.reportViolation(invariantNoDuplicateCreate, "%s creates %s a second time", inv.sim.actor, kindAndName(existing))
	}
}

// checkMachineGone checks that a deleted Machine has no host, and no Node unless the workload cluster
// was unreachable.
func (inv *invariants) checkMachineGone(machine *unstructured.Unstructured) {
	sim := inv.sim
	if i := sim.instanceOfMachine(machine.GetName()); i != nil && i.running {
		sim.reportViolation(invariantNoLeftovers, "%s is deleted, but its host still runs", kindAndName(machine))
	}
	node := sim.workload.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: machine.GetName()})
	reachable := sim.workload.reachable() && sim.workload.connected && sim.now.Sub(sim.workload.connectedSince) > gracePeriod && sim.now.Sub(inv.sim.actor.process.startedAt) > gracePeriod
	nodesCurrent := sim.workload.staleNodes == nil && sim.now.Sub(sim.workload.nodesCurrentSince) > gracePeriod
	cleanupPossible := reachable && nodesCurrent && !inv.clusterDeleting() && !inv.controlPlaneDeleting() && sim.apiFaults == (apiFaults{})
	inv.cleanupBlocked[machine.GetName()] = !cleanupPossible
	if node != nil && cleanupPossible {
		sim.reportViolation(invariantNoLeftovers, "%s is deleted, but its Node still exists", kindAndName(machine))
	}
}

func (inv *invariants) clusterDeleting() bool {
	cluster := inv.sim.find(clusterKind, clusterName)
	return cluster == nil || cluster.GetDeletionTimestamp() != nil
}
