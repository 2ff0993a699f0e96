// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// state is a Snapshot with the facts that several decisions and conditions use.
type state struct {
	Snapshot
	// deleting is true while the Machine is being deleted.
	deleting bool
	// bootstrap and infrastructure are nil if they do not exist or belong to another Machine.
	bootstrap, infrastructure *contract.Object
	// providerID is reported by the infrastructure object, or else recorded in the Machine.
	providerID string
	// hostMayExist is true if the infrastructure object exists or its existence is unknown.
	hostMayExist bool
	// hasNode is true if the Node exists or existed, or if mayHaveNode.
	hasNode bool
	// clusterDeleting is true if the whole cluster or its control plane is being deleted.
	clusterDeleting bool
	// needsNodeCleanup is true if the Node must be drained and deleted. It need not if the cluster is being
	// deleted, or if no control plane remains. An unreadable control plane is not treated as deleted: it may be
	// one without Machines here.
	needsNodeCleanup bool
	// drain and detach are the steps of the deletion that users may limit or skip.
	drain, detach timedStep
	// awaitsRestore is true for a worker that has to be drained after the current restore of etcd, even if it was before.
	awaitsRestore bool
	// update is the Machine's update in place, which shares the drain with the deletion.
	update inplace.Record
	// care is the reboot or the maintenance of its host, which does so too.
	care hostcare.Record
	// blocked is true if the record of either says that its drain cannot end.
	blocked bool
}

func newState(snapshot Snapshot) state {
	machine, controlPlane := snapshot.Machine, snapshot.ControlPlane
	s := state{
		Snapshot: snapshot, deleting: machines.Deleting(machine), providerID: machine.Spec.ProviderID,
		bootstrap: ownObject(machine, snapshot.Bootstrap.Object), infrastructure: ownObject(machine, snapshot.Infrastructure.Object),
		hasNode:         snapshot.Node.Value != nil || machine.Status.NodeRef.IsDefined() || mayHaveNode(snapshot),
		clusterDeleting: snapshot.Cluster == nil || snapshot.Cluster.DeletionTimestamp != nil || controlPlane.Deleting,
	}
	if s.infrastructure != nil && s.infrastructure.ProviderID() != "" {
		s.providerID = s.infrastructure.ProviderID()
	}
	unknown := snapshot.Infrastructure.Object == nil && snapshot.Infrastructure.Err != "" && !snapshot.Infrastructure.NoKind
	s.hostMayExist = s.infrastructure != nil || unknown
	servedElsewhere := controlPlane.External || controlPlane.ReadError != "" && !machines.IsControlPlane(machine)
	s.needsNodeCleanup = s.hasNode && !s.clusterDeleting && (controlPlane.OtherMachines > 0 || servedElsewhere)

	var started clusterv1.MachineDeletionStatus
	if machine.Status.Deletion != nil {
		started = *machine.Status.Deletion
	}
	s.update = inplace.RecordOf(machine)
	if drainsForUpdate(machine) {
		s.needsNodeCleanup, started.NodeDrainStartTime = true, metav1.NewTime(s.update.Since)
	}
	drainTimeout := machine.Spec.Deletion.NodeDrainTimeoutSeconds
	s.care = hostcare.RecordOf(machine)
	s.blocked = s.update.Blocked
	if drainsForCare(s) {
		s.blocked, started.NodeDrainStartTime = s.care.Blocked, metav1.NewTime(s.care.Since)
		if s.care.Maintenance {
			drainTimeout = nil // its user takes the end of the drain as proof
		}
	}
	restoring := s.deleting && s.hasNode && !s.clusterDeleting && !machines.IsControlPlane(machine) && restore.InProgress(snapshot.Cluster)
	// Draining and the wait for volumes are over once the host is being deleted or the wait for pre-terminate hooks has begun.
	over := !s.hostMayExist || s.infrastructure != nil && s.infrastructure.GetDeletionTimestamp() != nil ||
		!started.WaitForPreTerminateHookStartTime.IsZero() && !restoring
	s.drain = newTimedStep(s, clusterv1.DrainingNodeReason, clusterv1.ExcludeNodeDrainingAnnotation, started.NodeDrainStartTime, drainTimeout, over)
	s.detach = newTimedStep(s, clusterv1.WaitingForVolumeDetachReason, clusterv1.ExcludeWaitForNodeVolumeDetachAnnotation,
		started.WaitForNodeVolumeDetachStartTime, machine.Spec.Deletion.NodeVolumeDetachTimeoutSeconds, over || !s.deleting)
	s.awaitsRestore = restoring && !s.drain.over
	return s
}

// unknownNodeTimeout limits the wait for a connection that may never return, for a Node that may never have existed.
const unknownNodeTimeout = 5 * time.Minute

// mayHaveNode reports whether a deleted worker waits until Nodes can be read. Its nodeRef is also missing after a restore without
// statuses, or if it has joined during the outage.
func mayHaveNode(s Snapshot) bool {
	machine := s.Machine
	return machines.Deleting(machine) && !machines.IsControlPlane(machine) && machine.Spec.ProviderID != "" && !s.Node.OK() &&
		s.Now.Before(machine.DeletionTimestamp.Add(unknownNodeTimeout))
}

// ownObject returns nil for an object of another Machine.
func ownObject(machine *clusterv1.Machine, object *contract.Object) *contract.Object {
	if object == nil || foreignController(machine, object) != nil {
		return nil
	}
	return object
}

// foreignController returns the controller owner of an object unless it is this Machine or the Machine's controller.
func foreignController(machine *clusterv1.Machine, object *contract.Object) *metav1.OwnerReference {
	owner, creator := metav1.GetControllerOf(object), metav1.GetControllerOfNoCopy(machine)
	if owner == nil || owner.UID == machine.UID || creator != nil && owner.UID == creator.UID {
		return nil
	}
	return owner
}

// timedStep is a step of the deletion that ends at a deadline, or when the Machine gets an annotation.
type timedStep struct {
	// reason is that of the condition Deleting.
	reason string
	// skipAnnotation is the annotation that ends the step.
	skipAnnotation string
	// start is zero before the step has started, and deadline if there is none.
	start, deadline time.Time
	// over is true if the step must not start or continue.
	over bool
}

func newTimedStep(s state, reason, skipAnnotation string, start metav1.Time, timeoutSeconds *int32, over bool) timedStep {
	step := timedStep{reason: reason, skipAnnotation: skipAnnotation, start: start.Time}
	if !start.IsZero() && timeoutSeconds != nil && *timeoutSeconds != 0 {
		step.deadline = start.Add(time.Duration(*timeoutSeconds) * time.Second)
	}
	_, skipped := s.Machine.Annotations[skipAnnotation]
	step.over = over || skipped || !step.deadline.IsZero() && !s.Now.Before(step.deadline)
	return step
}

// No event announces the end of a Pod or a detached volume, so they are polled, less often the longer it takes.
const (
	minRecheckInterval = time.Second
	maxRecheckInterval = 20 * time.Second
)

// nextRecheck returns when to check a step again that started at the given time.
func nextRecheck(s state, start time.Time) time.Time {
	if start.IsZero() {
		return s.Now.Add(minRecheckInterval)
	}
	return s.Now.Add(min(max(s.Now.Sub(start)/10, minRecheckInterval), maxRecheckInterval))
}

// recheckStep sets the time of the next check, at the deadline at the latest.
func recheckStep(s state, step timedStep, decided plan.Decision) plan.Decision {
	return decided.RecheckAt(plan.Earliest(nextRecheck(s, step.start), step.deadline))
}

// waitForRead waits for an unreadable workload cluster and explains how to continue without it.
func waitForRead(s state, step timedStep, problem string) plan.Decision {
	return plan.Wait(step.reason, problem+"; "+timeoutHint(s, step)).RecheckAt(plan.Earliest(s.Now.Add(recheckInterval), step.deadline))
}

// timeoutHint returns when the step ends, or how to end it.
func timeoutHint(s state, step timedStep) string {
	if !step.deadline.IsZero() {
		return "the wait ends at " + step.deadline.UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("to continue without waiting, add the annotation %s to Machine %s", step.skipAnnotation, s.Machine.Name)
}
