// SPDX-License-Identifier: Apache-2.0

// Package volumetasks has the steps and the jobs of VolumeTasks, and the rules of VolumePolicies (docs/adr/0098-moves-of-volumes.md).
package volumetasks

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// RecordAnnotation on a VolumeTask has its step and its decisions, as JSON. The controllers write it.
	RecordAnnotation = "storage.slipway.dev/progress"
	// LockAnnotation on a PersistentVolumeClaim begins with the ID of its last VolumeTask. Others wait until that one has ended.
	LockAnnotation = "storage.slipway.dev/last-task"
	// WithdrawnAnnotation on a VolumeTask means that it has returned from a management backup or a file, and so may destroy nothing.
	WithdrawnAnnotation = "storage.slipway.dev/withdrawn"
	// CreatorLabel on a VolumeTask is "policy" or "command". Such a task is deleted an hour after its end.
	CreatorLabel = "storage.slipway.dev/created-by"
	// HoldLabel on a Pod is the ID of the VolumeTask for which it keeps other Pods off its Node.
	HoldLabel = "storage.slipway.dev/hold"
	// CordonAnnotation on a Node has the ID of the VolumeTask that has set or lifted its cordon, and whether it was cordoned before.
	CordonAnnotation = "storage.slipway.dev/cordon"
)

// The values of CreatorLabel.
const (
	ByPolicy  = "policy"
	ByCommand = "command"
)

// The kinds of the group.
var (
	TaskKind   = storagev1.GroupVersion.WithKind(storagev1.VolumeTaskKind)
	PolicyKind = storagev1.GroupVersion.WithKind(storagev1.VolumePolicyKind)
)

// Step is the state of a task. All actions have the same steps, and skip the ones that they do not need.
type Step string

const (
	// Checking changes nothing, and has no record.
	Checking Step = "Checking"
	// Copying is the pass during which the application runs.
	Copying Step = "Copying"
	// Stopping holds new Pods of the claims back, and then stops the running ones.
	Stopping Step = "Stopping"
	// Finishing is the last pass.
	Finishing Step = "Finishing"
	// Switching deletes the PersistentVolumes of a move or a restore, after which no Pod can start on the old copy.
	Switching Step = "Switching"
	// Starting creates them again, and ends the hold. From here on only a user can choose the old copy, because the new one may have writes.
	Starting Step = "Starting"
	// Cleaning removes the old copy, or verifies and lists a backup.
	Cleaning Step = "Cleaning"
	// Reverting returns the claims to the old copy, and removes the new one.
	Reverting Step = "Reverting"
	Succeeded Step = "Succeeded"
	Failed    Step = "Failed"
	// Unknown is the step of a record that is unreadable or was removed.
	Unknown Step = "Unknown"
)

// Ended reports whether nothing follows.
func (s Step) Ended() bool { return s == Succeeded || s == Failed }

// Record has all that another process needs to continue a task.
type Record struct {
	Step    Step      `json:"step"`
	Since   time.Time `json:"since"`
	Volumes []Volume  `json:"volumes"`
	// A backup has no Target, and a restore may have no Source.
	Source Place `json:"source,omitzero"`
	Target Place `json:"target,omitzero"`

	Consistency storagev1.Consistency `json:"consistency,omitempty"`
	// InsteadOf is the consistency that a freeze replaces, because the Node of the source is not ready.
	InsteadOf storagev1.Consistency `json:"insteadOf,omitempty"`
	// Job names the owner of a Pod for whose end a scheduled backup has waited in vain, and which it freezes or stops. FreezeProblem is
	// the cause of the last of its FailedFreezes.
	Job           string `json:"job,omitempty"`
	FreezeProblem string `json:"freezeProblem,omitempty"`
	FailedFreezes int    `json:"failedFreezes,omitempty"`
	// Saved is the time of the backup's data.
	Saved time.Time `json:"saved,omitzero"`
	// From is the backup of a restore.
	From Backup `json:"from,omitzero"`
	// Without are the claims that were saved with it, and that the restore leaves out.
	Without []string `json:"without,omitempty"`

	// Pods is the number that must be ready again. Forced is true if they stop in spite of a budget.
	Pods    int       `json:"pods,omitempty"`
	Forced  bool      `json:"forced,omitempty"`
	Stopped time.Time `json:"stopped,omitzero"`
	// Hold is the number of the Pod that keeps them off the source since Held. Without one, the step Stopping deletes the PersistentVolumes instead:
	// for a source that does not run, and in the records of earlier versions.
	Hold int       `json:"hold,omitempty"`
	Held time.Time `json:"held,omitzero"`
	// Fenced is true once the agent of a source that is not ready has ended the containers. Unfenced is true if a restore continues without that.
	Fenced   bool `json:"fenced,omitempty"`
	Unfenced bool `json:"unfenced,omitempty"`
	// OldSaved is true once a restore has saved the data that it replaces.
	OldSaved bool `json:"oldSaved,omitempty"`
	// Detached is true from the step Switching on, and Switched once Pods may have used the new copy.
	Detached bool `json:"detached,omitempty"`
	Switched bool `json:"switched,omitempty"`
	// Ready is the time since which the Pods are ready again. Proof changes with each of their restarts.
	Ready time.Time `json:"ready,omitzero"`
	Proof string    `json:"proof,omitempty"`

	// Figures describe the passes and the outage.
	Figures []string `json:"figures,omitempty"`
	// Warning is a risk that was known at the start. Problem is the cause of a failure, or else of a remainder.
	Warning string `json:"warning,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// Place is a Machine with its Node, and the label kubernetes.io/hostname of that.
type Place struct {
	Machine string `json:"machine"`
	Node    string `json:"node"`
	Host    string `json:"host"`
}

// Volume is one claim of a task.
type Volume struct {
	// Old is the PersistentVolume from before the task, with the claim in its claimRef. It has no UID if the claim had no volume.
	Old corev1.PersistentVolume `json:"old"`
	// Folder is the new copy. Its name is unique, so a task never writes to a folder that exists.
	Folder string `json:"folder,omitempty"`
	Bytes  int64  `json:"bytes,omitempty"`
	// Backup is the ID that a backup has saved, and From the one that a restore reads.
	Backup string `json:"backup,omitempty"`
	From   string `json:"from,omitempty"`
	// Files is the number in Backup; nil if it is unknown.
	Files *int64 `json:"files,omitempty"`
	// Emptied is set if a backup is provisional because this volume has lost its files.
	Emptied volumes.Earlier `json:"emptied,omitzero"`
	Metadata
}

// Claim returns NAMESPACE/NAME.
func (v Volume) Claim() string { return v.Old.Spec.ClaimRef.Namespace + "/" + v.Old.Spec.ClaimRef.Name }

// Valid implements records.Record.
func (r Record) Valid() bool {
	return slices.Contains([]Step{Copying, Stopping, Finishing, Switching, Starting, Cleaning, Reverting, Succeeded, Failed}, r.Step) && len(r.Volumes) > 0 &&
		!slices.ContainsFunc(r.Volumes, func(v Volume) bool { return !v.valid() })
}

// valid accepts only the folders of Slipway's provisioner. The author of a task can give it a record, from which the controllers create
// PersistentVolumes.
func (v Volume) valid() bool {
	described, _ := volumes.From(&v.Old)
	return v.Old.Spec.ClaimRef != nil && !described.Foreign && (v.Folder == "" || IsOwnFolder(v.Folder)) &&
		(v.Old.UID == "" || IsOwnFolder(volumes.FolderOf(&v.Old)))
}

// IsOwnFolder reports whether a path is that of a volume of Slipway's provisioner.
func IsOwnFolder(folder string) bool {
	name, found := strings.CutPrefix(folder, volumes.Folder+"/pvc-")
	return found && !strings.Contains(name, "/")
}

// RecordOf returns the record of a task. The status is the evidence of a removed one, without which a restore would run twice.
func RecordOf(task *storagev1.VolumeTask) Record {
	text := task.Annotations[RecordAnnotation]
	if text == "" && (task.Status.Step == "" || task.Status.Step == string(Checking)) {
		return Record{Step: Checking}
	}
	record, err := records.Decode[Record](cmp.Or(text, records.Removed))
	if err != nil {
		return Record{Step: Unknown, Problem: "its annotation " + RecordAnnotation + " " + err.Error()}
	}
	return record
}

// Bytes returns the size of all volumes.
func (r Record) Bytes() (sum int64) {
	for _, volume := range r.Volumes {
		sum += volume.Bytes
	}
	return sum
}

// HoldsPods reports whether a task keeps Pods from starting.
func HoldsPods(task *storagev1.VolumeTask) bool {
	record, stopped := RecordOf(task), meta.FindStatusCondition(task.Status.GetConditions(), storagev1.PodsStoppedCondition)
	return !record.Stopped.IsZero() && !record.Step.Ended() &&
		(slices.Contains([]Step{Stopping, Finishing, Switching}, record.Step) || stopped != nil && stopped.Reason == storagev1.PodsHeldReason)
}

// IsWithdrawn reports whether a task has WithdrawnAnnotation.
func IsWithdrawn(task *storagev1.VolumeTask) bool { return task.Annotations[WithdrawnAnnotation] != "" }

// IDOf returns a short name of a task, which a move to another management cluster keeps.
func IDOf(task *storagev1.VolumeTask) string {
	return fmt.Sprintf("%.5x", sha256.Sum256([]byte(lifecycle.FirstUID(task))))
}

// New returns a task without a name.
func New(cluster *clusterv1.Cluster, creator string, spec storagev1.VolumeTaskSpec) *storagev1.VolumeTask {
	spec.ClusterName = cluster.Name
	return &storagev1.VolumeTask{Spec: spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: cluster.Namespace, Labels: map[string]string{clusterv1.ClusterNameLabel: cluster.Name, CreatorLabel: creator},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: clusterv1.GroupVersion.String(), Kind: clusterv1.ClusterKind, Name: cluster.Name, UID: cluster.UID,
		}},
	}}
}

// Command returns a command of slipway volume for a claim.
func Command(verb, namespace, cluster, claim string) string {
	command := shell.Command("slipway volume %s %s --cluster %s", verb, claim, cluster)
	if namespace != metav1.NamespaceDefault {
		command += shell.Command(" -n %s", namespace)
	}
	return command
}

// LoadCommand returns the command that gives the cluster of a task an image.
func LoadCommand(task *storagev1.VolumeTask, image string) string {
	return shell.Command("slipway image load %s --cluster %s -n %s", image, task.Spec.ClusterName, task.Namespace)
}
