// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"context"
	"fmt"
	"time"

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
	// ConfirmOld and ConfirmNew look at a copy before the other one is given up.
	ConfirmOld Verb = "confirm the old copy"
	ConfirmNew Verb = "confirm the new copy"
	// Publish verifies a backup, lists it, and applies the retention.
	Publish   Verb = "publish the backup"
	RemoveOld Verb = "remove the old copy"
	RemoveNew Verb = "remove the new copy"
	// Survey finds the sizes and the Pods of all volumes on the Machines.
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
	// Commands run in the container with this ID.
	Container string
	Commands  storagev1.Commands `json:"-"`
}

// Target implements plan.Operation.
func (r Run) Target() plan.Ref { return r.Owner }

func (r Run) String() string { return fmt.Sprintf("%s for %s %s", r.Verb, r.Owner.Kind, r.Owner.Name) }

// Job is the last Run of an owner in this process. The zero value is none.
type Job struct {
	Verb    Verb
	Inputs  string
	Running bool
	// Done counts the bytes that the job has read.
	Done  int64
	Ended time.Time
	Took  time.Duration
	Err   string
	Result
}

// Result has the findings of a job. Its lists have an entry for each volume.
type Result struct {
	Sizes   []int64
	Machine string
	From    Backup
	Sent    int64
	Backups []string
	Warning string
	// Usage is by claim.
	Usage map[string]volumes.Usage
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
