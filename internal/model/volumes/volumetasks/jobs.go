// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// System is the operator that works on the data of volumes.
const System = "volumes"

// Verb is the work of a job.
type Verb string

// The verbs. Each can be repeated.
const (
	// Prepare finds the sizes, the backup of a restore, and the first of the Machines with room.
	Prepare   Verb = "prepare"
	FirstPass Verb = "run the first pass"
	LastPass  Verb = "run the last pass"
	// Fence ends the containers that use the old folders, on a source whose Node is not ready.
	Fence Verb = "stop the containers"
	// SaveOld makes a backup of the old folders of a restore, and verifies and lists it.
	SaveOld Verb = "save the old copy"
	// ConfirmOld and ConfirmNew look at a copy before the other one is given up.
	ConfirmOld Verb = "confirm the old copy"
	ConfirmNew Verb = "confirm the new copy"
	// Publish verifies a backup, lists it, and applies the retention.
	Publish   Verb = "publish the backup"
	RemoveOld Verb = "remove the old copy"
	RemoveNew Verb = "remove the new copy"
	// Drill and Prune are all the work of the actions with these names.
	Drill Verb = "run the drill"
	Prune Verb = "apply the retention"
	// Survey finds the missing folders of the volumes on the Machines, and for the action Move also the sizes and the Pods.
	Survey Verb = "survey the volumes"
	Cancel Verb = "cancel the job"
)

// Run starts a job in the background, unless its Owner has one.
type Run struct {
	// Owner is a VolumeTask, or the Cluster of a Survey.
	Owner plan.Ref
	Verb  Verb
	// Inputs distinguish jobs with the same Verb.
	Inputs    string
	Spec      storagev1.VolumeTaskSpec
	Record    Record
	Machines  []string
	Scheduled bool
	// Accepted is true if a backup has AcceptAnnotation.
	Accepted bool
	// Unsettled are the volumes that a Survey compares with the backups of their claims.
	Unsettled []volumes.Volume
	// Successors are like the Pods that a task would stop, for Prepare.
	Successors []*corev1.Pod `json:"-"`
	// Commands run in the container with this ID.
	Container string
	Commands  storagev1.Commands `json:"-"`
	// FreezeFor is the longest pause of the consistency Freeze. FreezeLimit names its source, such as a probe.
	FreezeFor   time.Duration
	FreezeLimit string
	// Grace is the time that a Fence gives containers. Unready is true if the Node of the source is not ready.
	Grace   time.Duration
	Unready bool
}

// Target implements plan.Operation.
func (r Run) Target() plan.Ref { return r.Owner }

func (r Run) String() string { return fmt.Sprintf("%s for %s %s", r.Verb, r.Owner.Kind, r.Owner.Name) }

// Job is the last Run of an owner in this process. The zero value is none.
type Job struct {
	Verb    Verb
	Inputs  string
	Running bool
	// Compiling is true while the job waits for restic.
	Compiling bool
	// Done counts the bytes that the job has read.
	Done  int64
	Ended time.Time
	Took  time.Duration
	Err   string
	// Closing is true while the process waits for its tasks to release their Pods, before it ends.
	Closing bool
	Result
}

// Result has the findings of a job. Its lists have an entry for each volume.
type Result struct {
	Sizes   []int64
	Machine string
	// From is the backup of a restore, and With are the backups that were saved together with it.
	From Backup
	With []Backup
	// WithData is a claim whose folder a restore of missing ones has found.
	WithData string
	// Silent is true if the job has failed because the source does not answer.
	Silent  bool
	Sent    int64
	Backups []string
	// Saved is the time of a backup's data; zero for the start of the job.
	Saved time.Time
	// Files counts the files in each of the Backups, if the agent does.
	Files []int64
	// Figures are phrases for the summary of the task, such as "writes paused for 1.2s".
	Figures []string
	Warning string
	// Usage is by the name of the PersistentVolume.
	Usage map[string]volumes.Usage
	// Earlier has the Unsettled whose backups could be read, by their names. The value is zero unless the volume is new.
	// For Publish, it has the volumes that were emptied.
	Earlier map[string]volumes.Earlier
}

// BackupFor returns the backup that a restore gives one of its volumes.
func (r Result) BackupFor(spec storagev1.VolumeTaskSpec, volume Volume) Backup {
	for _, backup := range r.With {
		if backup.Claim == volume.Claim() && backup.Claim != spec.Claim {
			return backup
		}
	}
	return r.From
}

// Jobs reports on the jobs of this process.
type Jobs interface {
	Job(owner plan.Ref) Job
	// Watch reports the end of each job for a kind, until the context ends.
	Watch(ctx context.Context, kind string, ended func(types.NamespacedName))
}

// Room returns the bytes that a disk can take. By default, a kubelet evicts Pods when less than a tenth is free.
func Room(free, capacity int64) int64 {
	if reserve := capacity / 10; free >= reserve {
		return free - reserve
	}
	return max(free-1<<30, 0) // its kubelet has another limit, or the volumes have a disk of their own
}

// SafeRoom is Room for a disk that may also have the images, of which a kubelet wants 15 % free. It keeps 17 %, and near the limit half
// of the distance to it. A disk that is below the limit already evidently does not have it.
func SafeRoom(free, capacity int64) int64 {
	if above := free - capacity/100*15; above >= 0 {
		return max(above-capacity/50, above/2)
	}
	return Room(free, capacity)
}
