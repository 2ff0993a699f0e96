// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// An application that starts before its restore gets a new volume, and soon fills that with an empty database. So a volume is judged by
// its origin, and by its content only if a backup finds no file (docs/adr/0119-honest-restores.md). All lists are newest first.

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

// Default returns the backup that a restore of a claim takes unless it names one: the newest that is not provisional, or else the newest
// that no restore has replaced.
func Default(list []Backup, claim string) (none Backup, found bool) {
	at := slices.IndexFunc(list, func(b Backup) bool { return b.Claim == claim && !b.Provisional })
	if at < 0 {
		at = slices.IndexFunc(list, func(b Backup) bool { return b.Claim == claim && !b.Replaced })
	}
	if at < 0 {
		return none, false
	}
	return list[at], true
}

// LastGood returns the Default of a claim if its volume is new: not restored, and without a backup of its own except provisional ones.
// A volume that was emptied counts as new.
func LastGood(list []Backup, volume volumes.Volume) (none Backup, isNew bool) {
	last, found := Default(list, volume.Claim)
	hasOwn := slices.ContainsFunc(list, func(b Backup) bool { return b.isOf(volume) && !b.Provisional })
	if !found || last.Provisional || (hasOwn || volume.Restored) && !wasEmptied(list, volume) {
		return none, false
	}
	return last, true
}

func (b Backup) isOf(volume volumes.Volume) bool {
	return b.Claim == volume.Claim && b.Volume == volume.Name
}

// wasEmptied stays true if the application writes again, and ends with a restore or with a backup that a user has accepted.
func wasEmptied(list []Backup, volume volumes.Volume) bool {
	at := slices.IndexFunc(list, func(b Backup) bool { return b.isOf(volume) })
	return at >= 0 && list[at].Emptied && volume.RestoredAt.Before(list[at].Time)
}

// EarlierOf is LastGood for the notes of a Machine; zero unless the volume is new.
func EarlierOf(list []Backup, volume volumes.Volume) volumes.Earlier {
	last, isNew := LastGood(list, volume)
	return volumes.Earlier{Backup: fmt.Sprintf("%.8s", last.ID), Saved: last.Time, Together: len(last.With) > 0, Emptied: isNew && wasEmptied(list, volume)}
}

// BackupsOf describes the backups of a task, given the earlier ones of its claims.
func BackupsOf(record Record, earlier []Backup, accepted bool) []Backup {
	list, provisional := make([]Backup, len(record.Volumes)), false
	for i, v := range record.Volumes {
		volume, _ := volumes.From(&v.Old)
		inherits := func(flag func(Backup) bool) bool {
			return slices.ContainsFunc(earlier, func(b Backup) bool { return b.isOf(volume) && flag(b) })
		}
		b := BackupOf(record, v)
		last, _ := Default(earlier, volume.Claim)
		_, isNew := LastGood(earlier, volume)
		lacksFiles := wasEmptied(earlier, volume) || !isNew && ptr.Deref(b.Files, 1) == 0 && ptr.Deref(last.Files, 0) > 0 && !last.Provisional
		b.Intended = accepted || volume.Restored || inherits(func(b Backup) bool { return b.Intended })
		b.MayBeEmpty = accepted && lacksFiles || inherits(func(b Backup) bool { return b.MayBeEmpty })
		b.Emptied = lacksFiles && !b.MayBeEmpty
		list[i], provisional = b, provisional || b.Emptied || isNew && !accepted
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
