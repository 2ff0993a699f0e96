// SPDX-License-Identifier: Apache-2.0

// Package hostcare has the records and operations of planned reboots and of the maintenance of hosts (docs/adr/0087-care-of-hosts.md).
package hostcare

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// RecordAnnotation on a Machine records the step of the reboot or the maintenance of its host.
const RecordAnnotation = "slipway.dev/host-care"

// AllowOutage is the value of a Host's request for maintenance that accepts the outage of a single control plane.
const AllowOutage = "allow-outage"

// The reasons of a Machine's condition Updating.
const (
	RebootingReason   = "HostRebooting"
	MaintenanceReason = "HostMaintenance"
	StoppedReason     = "RebootStopped"
)

// Step is the state of a Record.
type Step string

// The steps in their order. The control plane ends Asking and HandingOver, the Machine's controller Draining, and hostreboot the others.
const (
	// Waiting is a maintenance that cannot begin yet, or a reboot whose drain was given up for now.
	Waiting Step = "Waiting"
	// Asking and Admitted precede the drain of a control plane, so that the last working one is never cordoned.
	Asking   Step = "Asking"
	Admitted Step = "Admitted"
	Draining Step = "Draining"
	Drained  Step = "Drained"
	// HandingOver checks the quorum again, and moves the leadership of etcd.
	HandingOver Step = "HandingOver"
	// Stopping has the permission to reboot the host, or to take it out of the endpoint.
	Stopping Step = "Stopping"
	// Away lasts until the host has a new boot ID, or is handed back.
	Away      Step = "Away"
	Verifying Step = "Verifying"
	// Returning lifts the cordon.
	Returning Step = "Returning"
	// Failed keeps the cordon, and leaves the Machine to its health check.
	Failed Step = "Failed"
	// Unknown is never written: the Record is unreadable, and waits for a user.
	Unknown Step = "Unknown"
)

var descriptions = map[Step]string{
	Waiting: "waiting", Asking: "checking the quorum", Admitted: "starting", Draining: "draining", Drained: "drained",
	HandingOver: "handing over", Stopping: "stopping its services", Away: "waiting for a new boot ID", Verifying: "waiting for its Node",
	Returning: "returning to service", Failed: "failed",
}

// Record is the reboot or the maintenance of one Machine's host. The zero value is none.
type Record struct {
	Step  Step      `json:"step"`
	Since time.Time `json:"since"`
	Host  string    `json:"host"`
	// Maintenance is false for a reboot, which belongs to an Attempt of a Run.
	Maintenance bool   `json:"maintenance,omitempty"`
	Run         string `json:"run,omitempty"`
	Attempt     int    `json:"attempt,omitempty"`
	// Outage is true for a single control plane whose user accepts that the API stops.
	Outage bool `json:"outage,omitempty"`
	// Rejoin is true from the end of a maintenance until the control plane is back in the endpoint.
	Rejoin bool `json:"rejoin,omitempty"`
	// BootID is that of the host after its patch.
	BootID string `json:"bootID,omitempty"`
	// Blocked is true while the drain cannot end. The Node then has no cordon, and a reboot is Waiting. Tried is a drains.Fingerprint.
	Blocked bool   `json:"blocked,omitempty"`
	Tried   string `json:"tried,omitempty"`
	// Detail is the progress within the step, or the cause of a failure.
	Detail string `json:"detail,omitempty"`
}

// Valid also checks the text that reaches hosts.
func (r Record) Valid() bool {
	return descriptions[r.Step] != "" && (r.Maintenance || Run{ID: r.Run, Attempt: r.Attempt}.Valid())
}

// RecordOf returns the Record of a Machine.
func RecordOf(machine metav1.Object) Record {
	text := machine.GetAnnotations()[RecordAnnotation]
	if text == "" {
		return Record{}
	}
	record, err := records.Decode[Record](text)
	if err != nil {
		return Record{Step: Unknown, Detail: fmt.Sprintf("the annotation %s %v; when its host works, run: %s", RecordAnnotation, err,
			records.Repair("machine."+machineKind.Group, machine, RecordAnnotation+"-"))}
	}
	return record
}

// In reports whether the Record is at one of the steps.
func (r Record) In(steps ...Step) bool { return slices.Contains(steps, r.Step) }

// Holds reports whether rollouts and updates in place leave the Machine alone.
func (r Record) Holds() bool { return !r.In("", Waiting, Asking, Failed) }

// OutOfService reports whether the Machine counts as unavailable, and keeps its cordon.
func (r Record) OutOfService() bool { return !r.In("", Waiting, Asking, Admitted, Returning) }

// MayBeOff reports whether the host can stop at any moment, however healthy it looks.
func (r Record) MayBeOff() bool { return r.In(Stopping, Away, Verifying, Unknown) }

// SuspendsRepair is false until a reboot touches the host, because it is not the cause of an earlier problem.
func (r Record) SuspendsRepair() bool {
	return r.Maintenance && r.Step != Failed || r.Holds() && !r.In(Admitted, Draining)
}

// PatchID identifies the Patch of this attempt.
func (r Record) PatchID() string { return fmt.Sprintf("%sx%d", r.Run, r.Attempt) }

// At returns the Record at the start of a step.
func (r Record) At(step Step, now time.Time) Record {
	r.Step, r.Since, r.Detail = step, now.UTC().Truncate(time.Second), ""
	r.Blocked, r.Tried = false, ""
	return r
}

// BusyReason is that of a failed Reboot which has to wait for a package manager or another program.
const BusyReason = "HostBusy"

// Reason returns that of conditions and outcomes.
func (r Record) Reason() string {
	switch {
	case r.Maintenance:
		return MaintenanceReason
	case r.In(Failed, Unknown):
		return StoppedReason
	}
	return RebootingReason
}

// Message describes the Record of a Machine.
func (r Record) Message(machine metav1.Object) string {
	message := fmt.Sprintf("reboot of Host %s: %s", r.Host, descriptions[r.Step])
	switch {
	case r.Step == Unknown:
		return r.Detail
	case r.Maintenance && r.Step == Away:
		return shell.Command("Host %s is in maintenance; hand it back with: slipway host maintain %s -n %s --done", r.Host, r.Host, machine.GetNamespace())
	case r.Maintenance:
		message = fmt.Sprintf("maintenance of Host %s: %s", r.Host, descriptions[r.Step])
	}
	if r.Detail != "" {
		message += ": " + r.Detail
	}
	return message
}

// Wait is the decision of a controller that has no step for the Record. A maintenance takes as long as its user wants.
func (r Record) Wait(machine metav1.Object) plan.Decision {
	decided := plan.Wait(r.Reason(), r.Message(machine))
	if r.Maintenance && r.Step == Away {
		return decided.AsPlanned()
	}
	return decided
}

// EndCommand returns the command that ends the maintenance, or the reboots of the Cluster.
func (r Record) EndCommand(cluster types.NamespacedName) string {
	if r.Maintenance {
		return shell.Command("slipway host maintain %s -n %s --done", r.Host, cluster.Namespace)
	}
	return shell.Command("slipway rollout reboot %s -n %s --cancel", cluster.Name, cluster.Namespace)
}

var machineKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)

// Write replaces the Record that a Machine had when it was read. The zero value removes it.
func Write(machine metav1.Object, record Record, reason string) plan.Patch {
	if record.Step == "" {
		return plan.RemoveAnnotation(machineKind, machine, RecordAnnotation, reason)
	}
	record.Detail = records.Short(record.Detail)
	return inplace.Swap(machineKind, machine, RecordAnnotation, records.Encode(record), reason)
}

// Advance takes a Machine to a step.
func Advance(machine metav1.Object, step Step, now time.Time, reason string) plan.Decision {
	record := RecordOf(machine)
	return plan.Act(record.Reason(), "", Write(machine, record.At(step, now), reason))
}

// Stay keeps a Machine at its step, and records the cause.
func Stay(machine metav1.Object, detail string) plan.Decision {
	record := RecordOf(machine)
	if record.Detail == records.Short(detail) {
		return record.Wait(machine)
	}
	record.Detail = detail
	return plan.Act(record.Reason(), "", Write(machine, record, inplace.DetailReason))
}
