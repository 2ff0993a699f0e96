// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// mayRecover reports whether a health check asks for a repair that a restart or a reboot could achieve. It does not wait for the owner's
// question, because a Machine that cannot be replaced needs these steps most.
func mayRecover(machine *clusterv1.Machine) bool {
	failedHealthCheck := machines.AwaitsRemediation(machine) && !machines.SkipsHealthChecks(machine)
	requestedByUser := metav1.HasAnnotation(machine.ObjectMeta, clusterv1.RemediateMachineAnnotation)
	if !failedHealthCheck || requestedByUser || !machine.Status.NodeRef.IsDefined() || healing.RecordOf(machine).Rebuilding() {
		return false
	}
	// A kubelet would register a deleted Node again without the labels and taints of kubeadm.
	reason, update := conditions.Find(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition).Reason, inplace.RecordOf(machine)
	return reason != clusterv1.NodeDeletedReason && reason != clusterv1.HasRemediateAnnotationReason &&
		!update.Damaged && (!update.Active() || update.Cancelable())
}

// inMaintenance also covers the moment until the health check withdraws its request.
func inMaintenance(s Snapshot) bool {
	return metav1.HasAnnotation(s.Host.ObjectMeta, hostsv1.MaintenanceAnnotation) || hostcare.RecordOf(s.Machine).SuspendsRepair()
}

func triesRecovery(s Snapshot) bool {
	return mayRecover(s.Machine) && !inMaintenance(s) && !restore.InProgress(s.Cluster) && !metav1.HasAnnotation(s.Host.ObjectMeta, clusterv1.PausedAnnotation) &&
		!hosts.HasCause(s.Host, hosts.CauseAddressChanging)
}

// currentAttempt returns the step that runs or is to begin. It is the zero value if only a replacement remains.
func currentAttempt(s Snapshot) (attempt repair.Attempt, begins bool) {
	if s.Recovery == nil {
		return repair.Attempt{}, false
	}
	last := repair.LastAttempt(s.Machine)
	next := repair.Attempt{Step: repair.RestartingServices, Since: s.Now.UTC().Truncate(time.Second), BootID: s.Recovery.BootID}
	switch {
	case last.Step == repair.Rebooting && !last.Sent && s.Now.Sub(last.Since) > time.Minute &&
		s.LastFailure != nil && s.LastFailure.Reason == hostcare.BusyReason: // this must not lead to a replacement
		last.Since = next.Since
		return last, true
	case s.Now.Before(last.Deadline()) && (last.Step == repair.Rebooting || !isUnreachable(s.Host)):
		return last, false
	case s.Recovery.BootID == "":
	case last.Step == "":
		return next, true
	case last.Step == repair.RestartingServices && s.Recovery.MayReboot:
		next.Step = repair.Rebooting
		return next, true
	}
	return repair.Attempt{}, false
}

// planRecovery records a step before its command, so that a command that always fails delays the next step only until the deadline.
func planRecovery(s Snapshot) (decided plan.Decision, needed bool) {
	attempt, begins := currentAttempt(s)
	reason, message := string(attempt.Step), describeAttempt(attempt)
	switch {
	case attempt.Step == "":
		return decided, false
	case begins:
		return plan.Act(reason, message, recordAttempt(s, attempt, "to record the next step of its repair")), true
	case attempt.Sent || isUnreachable(s.Host) || attempt.Step == repair.Rebooting && !s.Recovery.MayReboot:
		return plan.Wait(reason, message).RecheckAt(attempt.Deadline()), true
	}
	command := operations.Do(operations.RestartServices{On: on(s)}, "its Machine has failed its health check")
	if attempt.Step == repair.Rebooting {
		reboot := hostcare.Reboot{On: hostcare.On{Machine: plan.RefTo(machineKind, s.Machine)}, BootID: attempt.BootID}
		command = plan.Operate{System: hostcare.System, Operation: reboot, Reason: "a restart of its services has not helped"}
	}
	attempt.Sent = true
	return plan.Act(reason, message, command, recordAttempt(s, attempt, "its host has accepted the command")), true
}

func describeAttempt(attempt repair.Attempt) string {
	return "its repair first tries " + attempt.String()
}

// recordAttempt fails if the Machine was stale. Only a new step depends on its conditions, which the command itself changes.
func recordAttempt(s Snapshot, attempt repair.Attempt, reason string) plan.Patch {
	unchanged := plan.PatchOperation{Op: "test", Path: "/metadata/resourceVersion", Value: s.Machine.ResourceVersion}
	if attempt.Sent {
		unchanged.Path, unchanged.Value = inplace.AnnotationPath(repair.AttemptAnnotation), s.Machine.Annotations[repair.AttemptAnnotation]
	}
	return plan.Patch{Ref: plan.RefTo(machineKind, s.Machine), Reason: reason, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.Machine.UID)}, unchanged,
		inplace.SetAnnotation(s.Machine, repair.AttemptAnnotation, records.Encode(attempt)),
	}}
}
