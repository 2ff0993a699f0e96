// SPDX-License-Identifier: Apache-2.0

// Package healing has the records and operations with which single parts of a machine are repaired (docs/adr/0089-repair-of-parts.md).
package healing

import (
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// RecordAnnotation on a Machine records the last repair of its services, its manifests or its etcd member.
const RecordAnnotation = "slipway.dev/part-repair"

// Condition of a Machine exists only while it is false. It is read on the machine, so it needs no API server.
const Condition = "PartsHealthy"

// The reasons of Condition.
const (
	EtcdDamagedReason     = "EtcdMemberDamaged"
	ServiceStoppedReason  = "ServiceStopped"
	ManifestMissingReason = "ManifestMissing"
	FilesDamagedReason    = "FilesDamaged"
	DiskFullReason        = "DiskFull"
	ExpiredReason         = clusterv1.CertificatesExpiredReason
	RepairingReason       = "Repairing"
)

// Held is a fact beside a Condition whose repair neither runs nor is about to begin.
const Held facts.Name = "PartRepairHeld"

// The reasons of Held.
const (
	// OnRequest waits for the command.
	OnRequest = "NeedsRequest"
	// Later needs no user: the repair begins when another operation has ended.
	Later = "AfterOtherOperation"
	// Refused means that the command would be refused too, and NoMajority that the other members of etcd are the cause of that.
	Refused, NoMajority = "Refused", "NoMajority"
)

// NeedsUser reports whether the facts of a Machine show a repair that does not begin by itself.
func NeedsUser(conditions []metav1.Condition) bool {
	held, found := Held.First(conditions)
	return found && held.Reason != Later
}

// Step is the state of a Record.
type Step string

// The steps in their order. Starting is for services, manifests and certificates, Removing and Joining for an etcd member.
// Fetching gets programs for another Starting. Testing ends a repair that a user has requested.
const (
	Requested Step = "Requested"
	Starting  Step = "Starting"
	Fetching  Step = "Fetching"
	Removing  Step = "Removing"
	Joining   Step = "Joining"
	Verifying Step = "Verifying"
	Testing   Step = "Testing"
	Done      Step = "Done"
	Failed    Step = "Failed"
	// Unknown is never written: the Record is unreadable, and counts as a rebuild until a user requests a repair.
	Unknown Step = "Unknown"
)

var descriptions = map[Step]string{
	Requested: "inspecting the machine", Starting: "starting its services", Removing: "removing its etcd member and setting the data aside",
	Joining: "copying etcd's data from the other members", Verifying: "waiting for its Node and components", Done: "repaired", Failed: "not repaired",
	Fetching: "sending intact programs to the host", Testing: "starting a test Pod",
}

// Record is one repair, with the times of earlier ones. The zero value is none.
type Record struct {
	// ID grows, so that a machine can refuse a delayed command.
	ID    int64     `json:"id"`
	Step  Step      `json:"step"`
	Since time.Time `json:"since"`
	// ByUser is true for a request. Force rebuilds the member without evidence of damage.
	ByUser bool `json:"byUser,omitempty"`
	Force  bool `json:"force,omitempty"`
	// Started and Rebuild are true from the steps Starting and Removing on. Member is the only one that may be removed.
	Started bool   `json:"started,omitempty"`
	Rebuild bool   `json:"rebuild,omitempty"`
	Member  uint64 `json:"member,omitempty,string"`
	// Renews is true if the finding is that the certificates have expired.
	Renews bool `json:"renews,omitempty"`
	// Restored is true if it restores installed files, and Replaces if some of them were edited.
	Restored bool `json:"restored,omitempty"`
	Replaces bool `json:"replaces,omitempty"`
	// Fetched is true from the step Fetching on, and Tested from Testing on.
	Fetched bool `json:"fetched,omitempty"`
	Tested  bool `json:"tested,omitempty"`
	// Interrupted is true if it has failed in the step Removing, which can leave the member removed and its data in place.
	Interrupted bool `json:"interrupted,omitempty"`
	// Cause is the finding, and Detail the reason for a wait or a failure.
	Cause  string `json:"cause,omitempty"`
	Detail string `json:"detail,omitempty"`
	// Starts and Rebuilds are the times of recent repairs without a request.
	Starts   []time.Time `json:"starts,omitempty"`
	Rebuilds []time.Time `json:"rebuilds,omitempty"`
}

// Valid implements records.Record.
func (r Record) Valid() bool { return r.ID > 0 && descriptions[r.Step] != "" }

// RecordOf returns the Record of a Machine.
func RecordOf(machine metav1.Object) Record {
	text := machine.GetAnnotations()[RecordAnnotation]
	if text == "" {
		return Record{}
	}
	record, err := records.Decode[Record](text)
	if err != nil {
		return Record{Step: Unknown, Rebuild: true, Detail: fmt.Sprintf("the annotation %s %v; run: %s", RecordAnnotation, err, Command(machine))}
	}
	record.Renews = record.Renews || foreign.IsCauseOfRenewal(record.Cause)
	return record
}

// Active reports whether the repair has begun and not ended.
func (r Record) Active() bool { return r.Step != "" && r.Step != Done && r.Step != Failed }

// Rebuilding reports whether other operations have to leave etcd's members alone.
func (r Record) Rebuilding() bool { return r.Rebuild && r.Active() }

// Next returns the beginning of another repair.
func (r Record) Next(now time.Time) Record {
	return Record{ID: max(r.ID+1, now.Unix()), Starts: r.Starts, Rebuilds: r.Rebuilds}.At(Requested, now)
}

// At returns the Record at the start of a step.
func (r Record) At(step Step, now time.Time) Record {
	r.Step, r.Since, r.Detail = step, now.UTC().Truncate(time.Second), ""
	return r
}

// Progress describes the step.
func (r Record) Progress() string { return strings.Trim(descriptions[r.Step]+": "+r.Detail, ": ") }

// Message is Progress after the cause.
func (r Record) Message() string { return strings.TrimPrefix(r.Cause+"; "+r.Progress(), "; ") }

// Command returns the command that requests a repair.
func Command(machine metav1.Object) string {
	return shell.Command("slipway repair machine %s -n %s", machine.GetName(), machine.GetNamespace())
}

// Stamp identifies the configuration of a Machine. A copy of a manifest from before an update in place must not return.
func Stamp(machine *clusterv1.Machine) string {
	return machine.Spec.Version + "/" + machine.Annotations[inplace.EndedAnnotation]
}
