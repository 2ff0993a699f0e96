// SPDX-License-Identifier: Apache-2.0

// Package precedence decides between operations that meet in one cluster (docs/adr/0057-operations-that-meet.md). A controller or
// command collects the running ones in a Set, and asks whether that holds its own operation.
package precedence

// Operation is a kind of work on a cluster.
type Operation uint8

// A Rollout, an Update, a Repair, a Reboot and a Maintenance hold each other only in the control plane. Workers share a budget instead.
const (
	// Rollout creates or deletes Machines for a changed spec or number of replicas.
	Rollout Operation = iota
	// Update changes a Machine in place. It counts as running from the permission to restart, because it can be canceled until then.
	Update
	// Correction is the update of a control plane that a failed update has left broken.
	Correction
	// Repair replaces an unhealthy Machine.
	Repair
	Snapshot
	// UpgradeSnapshot precedes a minor upgrade. It counts as running until it is saved.
	UpgradeSnapshot
	Restore
	Defragmentation
	// Reclaim frees the space of an etcd that refuses writes.
	Reclaim
	Rotation
	// Move and Pivot count as running while they keep the Cluster paused.
	Move
	Pivot
	// Reboot and Maintenance take one host out of service. They hold only a Repair that would cost the control plane a working member.
	Reboot
	Maintenance
	// Rebuild gives a damaged etcd member new data. It goes before the operations that wait for healthy members.
	Rebuild
	// VolumeTask moves, saves or restores a volume. It waits for other work only on its own claims and Machines.
	VolumeTask
	count
)

var names = [count]string{
	"a rollout", "an update in place", "the correction of a failed update", "the repair of a Machine", "a snapshot", "the snapshot before an upgrade",
	"a restore", "a defragmentation", "the cleanup of a full etcd", "a CA rotation", "a move", "a pivot",
	"the reboot of a host", "the maintenance of a host", "the rebuild of an etcd member", "a task of a volume",
}

func (o Operation) String() string { return names[o] }

// Answer is the fate of an operation that meets a running one.
type Answer uint8

const (
	// Beside lets both continue.
	Beside Answer = iota + 1
	// First makes the running operation wait, or ends it.
	First
	// Waits continues without a user when the running operation has ended.
	Waits
	// Refused needs a user, who ends the running operation first.
	Refused
)

const b, f, w, r = Beside, First, Waits, Refused

// answers has a row for the operation that wants to begin or continue. The columns are the running ones, in the same order.
var answers = [count][count]Answer{
	Rollout:         {b, w, w, w, b, w, w, w, b, b, w, w, w, w, w, b},
	Update:          {w, w, w, w, b, w, w, w, b, b, w, w, w, w, w, b},
	Correction:      {f, f, w, f, b, b, b, f, f, b, r, r, f, f, f, b},
	Repair:          {f, w, w, w, b, b, w, w, b, b, w, w, w, w, w, b},
	Snapshot:        {b, b, b, b, w, w, w, b, b, b, w, w, b, b, b, b},
	UpgradeSnapshot: {b, b, b, b, w, w, w, b, b, b, w, w, b, b, b, b},
	Restore:         {f, f, b, f, f, f, r, f, f, f, r, r, f, f, f, f},
	Defragmentation: {w, w, w, w, w, w, w, w, w, w, w, w, w, w, w, b},
	Reclaim:         {b, w, w, b, w, b, w, w, w, b, w, w, b, b, w, b},
	Rotation:        {b, b, b, b, b, b, w, f, b, w, w, w, b, b, b, b},
	Move:            {f, f, r, f, f, f, r, f, f, f, r, r, f, f, r, r},
	Pivot:           {w, w, r, w, f, w, r, f, f, r, r, r, w, r, w, w},
	Reboot:          {w, w, w, w, b, b, w, w, b, b, w, w, w, w, w, b},
	Maintenance:     {b, w, w, w, b, b, w, w, b, b, w, w, w, w, w, b},
	Rebuild:         {f, w, w, f, b, b, w, f, f, b, w, w, f, f, b, b},
	VolumeTask:      {b, b, b, b, b, b, w, b, b, b, w, w, b, b, b, b},
}

// Decide answers for one pair.
func Decide(next, running Operation) Answer { return answers[next][running] }

// Set holds running operations.
type Set uint32

// With adds an operation if it runs.
func (s Set) With(o Operation, runs bool) Set {
	if runs {
		return s | 1<<o
	}
	return s
}

// Has reports whether an operation runs.
func (s Set) Has(o Operation) bool { return s&(1<<o) != 0 }

// Decide returns the strictest answer, and the running operation that is the cause of Waits or Refused.
func (s Set) Decide(next Operation) (answer Answer, cause Operation) {
	answer = Beside
	for running := range count {
		if s.Has(running) && Decide(next, running) > answer {
			answer, cause = Decide(next, running), running
		}
	}
	return answer, cause
}

// Holds reports whether an operation waits or is refused.
func (s Set) Holds(next Operation) bool {
	answer, _ := s.Decide(next)
	return answer >= Waits
}
