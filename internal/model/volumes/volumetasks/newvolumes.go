// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"slices"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// An application that starts before its restore gets a new volume, and soon fills that with an empty database. So a volume is judged by
// its origin, and not by its size (docs/adr/0119-honest-restores.md). All lists are newest first.

// AcceptAnnotation on a VolumeTask that makes a backup states, with the value true, that the present volumes of its claims are intended.
const AcceptAnnotation = "storage.slipway.dev/accept-new-volume"

// AcceptFlag sets that annotation.
const AcceptFlag = "accept-new-volume"

// Accepts reports whether a task has that annotation.
func Accepts(task *storagev1.VolumeTask) bool {
	return task.Spec.Action == storagev1.Backup && task.Annotations[AcceptAnnotation] == "true"
}

// AcceptCommand returns the command that accepts the new volume of a claim.
func AcceptCommand(namespace, cluster, claim string) string {
	return Command("backup", namespace, cluster, claim) + " --" + AcceptFlag
}

// Default returns the backup that a restore of a claim takes unless it names one: the newest that is not provisional, or else the newest.
func Default(list []Backup, claim string) (none Backup, found bool) {
	at := slices.IndexFunc(list, func(b Backup) bool { return b.Claim == claim && !b.Provisional })
	if at < 0 {
		at = slices.IndexFunc(list, func(b Backup) bool { return b.Claim == claim })
	}
	if at < 0 {
		return none, false
	}
	return list[at], true
}

// LastGood returns the Default of a claim if its volume is new: not restored, and without a backup of its own except provisional ones.
func LastGood(list []Backup, volume volumes.Volume) (none Backup, isNew bool) {
	last, found := Default(list, volume.Claim)
	hasOwn := slices.ContainsFunc(list, func(b Backup) bool { return b.Claim == volume.Claim && b.Volume == volume.Name && !b.Provisional })
	if !found || last.Provisional || hasOwn || volume.Restored {
		return none, false
	}
	return last, true
}

// BackupsOf describes the backups of a task, given the earlier ones of its claims.
func BackupsOf(record Record, earlier []Backup, accepted bool) []Backup {
	list, provisional := make([]Backup, len(record.Volumes)), false
	for i, v := range record.Volumes {
		volume, _ := volumes.From(&v.Old)
		_, isNew := LastGood(earlier, volume)
		provisional = provisional || isNew && !accepted
		list[i] = BackupOf(record, v)
		list[i].Intended = accepted || volume.Restored ||
			slices.ContainsFunc(earlier, func(b Backup) bool { return b.Claim == volume.Claim && b.Volume == volume.Name && b.Intended })
	}
	for i := range list {
		list[i].Provisional = provisional
	}
	return list
}

// IsDoubtful is true for a backup that an earlier version may have made of a new volume.
func IsDoubtful(list []Backup, b Backup) bool {
	return !b.Intended && slices.ContainsFunc(list, func(other Backup) bool {
		return other.Claim == b.Claim && other.Volume != b.Volume && !other.Provisional
	})
}
