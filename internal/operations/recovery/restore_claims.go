// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// fate is the result of a restore of etcd for one claim.
type fate int

const (
	// untouched is for the claims that were in no plan, and have not changed.
	untouched fate = iota
	returns
	hasData
	// deleted claims have backups, but are not in the restored cluster. forgotten ones are not either, although their Machines have survived.
	deleted
	forgotten
	// All further claims lack their data.
	unsaved
	vanished
	younger
	awaitsRestore
	moved
	replaced
	unknown
)

// fates has the claims in the order of their names.
type fates map[fate][]string

// claimFacts describe one claim at the end of a restore.
type claimFacts struct {
	// state is empty for a claim that the restored cluster lacks, and if that is unread.
	state  volumeops.State
	unread bool
	// saved is true with a backup, and newer with one from after the snapshot.
	saved, newer bool
	// stranded is true if the restored cluster had the claim on a lost disk. The others are the lists of restore.Claims.
	stranded, lost, kept, moved bool
}

// sortClaims gives a fate to each claim that the plan can have named, or that the restored cluster has lost. states may be nil.
func sortClaims(record *restore.Record, list []volumetasks.Backup, states map[string]volumeops.State) fates {
	before, stranded := ptr.Deref(record.Before, restore.Claims{}), ptr.Deref(record.Volumes, restore.Volumes{}).Claims
	saved, newer := map[string]bool{}, map[string]bool{}
	for _, b := range list {
		saved[b.Claim], newer[b.Claim] = true, newer[b.Claim] || record.Snapshot != nil && b.Time.After(record.Snapshot.Time)
	}
	all, sorted := slices.Concat(before.Lost, before.Kept, before.Moved, stranded, volumeops.Claims(list)), fates{}
	slices.Sort(all)
	for _, claim := range slices.Compact(all) {
		facts := claimFacts{
			state: states[claim], unread: states == nil, saved: saved[claim], newer: newer[claim], stranded: slices.Contains(stranded, claim),
			lost: slices.Contains(before.Lost, claim), kept: slices.Contains(before.Kept, claim), moved: slices.Contains(before.Moved, claim),
		}
		result := facts.fate(record.Volumes != nil)
		sorted[result] = append(sorted[result], claim)
	}
	return sorted
}

// fate restores nothing unless the user has agreed to the return of volumes. A backup from after the snapshot proves that a claim which the
// snapshot lacks was created later; with only older ones, it was deleted before.
func (c claimFacts) fate(restoresVolumes bool) fate {
	absent, promised := c.state == "" && !c.unread, restoresVolumes && c.saved && !c.kept
	switch {
	case c.kept && absent && !c.stranded:
		return forgotten
	case !promised && !c.stranded && !c.lost && !c.moved:
		return untouched
	case c.stranded && c.saved && !absent, promised && !c.stranded && c.newer && (c.state == "" || c.state == volumeops.NoVolume):
		return returns
	case c.moved:
		return moved
	case absent && !c.saved:
		return vanished
	case !c.saved:
		return unsaved
	case absent && c.newer && !c.stranded:
		return younger
	case absent:
		return deleted
	case c.unread:
		return unknown
	case c.state == volumeops.NewVolume || c.state == volumeops.Emptied:
		return replaced
	case c.state == volumeops.HasData && (restoresVolumes || !c.lost): // a new Machine with the old name may not have been searched yet
		return hasData
	}
	return awaitsRestore
}

func (f fates) missing() []string {
	return slices.Sorted(slices.Values(slices.Concat(f[unsaved], f[vanished], f[younger], f[awaitsRestore], f[moved], f[replaced], f[unknown])))
}

// notes covers all fates except the ones that return, and the unsaved.
func (f fates) notes(tasks volumeops.Tasks, list []volumetasks.Backup) (notes []string) {
	cluster := tasks.Cluster
	backups := shell.Command("slipway volume backups %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
	add := func(of fate, before, after string) {
		if len(f[of]) > 0 {
			notes = append(notes, before+strings.Join(f[of], ", ")+after)
		}
	}
	restoreFirst := func(of fate) string {
		if len(f[of]) == 0 {
			return ""
		}
		return volumetasks.Command("restore", cluster.Namespace, cluster.Name, f[of][0])
	}
	add(hasData, "Skipped ", ": the data is there")
	add(deleted, "Left out, because the restored cluster has no such claim: ", ". The backups stay; to bring one back, run for example: "+restoreFirst(deleted))
	add(forgotten, "Newer than the restored data, and so no longer in the cluster: ", ". The folders are still on their Machines, but are neither used nor "+
		"guarded. Before you install the applications again, restore the backups that `"+backups+"` shows")
	add(vanished, "Lost without a backup, and not in the restored cluster: ", "")
	add(younger, "Not restored, because the snapshot is older than the claim: ", ". To bring one back, run for example: "+restoreFirst(younger))
	add(awaitsRestore, "Not restored: ", ". To restore the newest backups, run: "+missingCommand(cluster))
	add(moved, "Not restored, because the snapshot has their old folders: ", ". Copy the present folders back, or restore the newest backups with: "+
		missingCommand(cluster))
	add(unknown, "Not restored, because this machine cannot read the cluster's claims: ", ". On one that can, run: "+missingCommand(cluster))
	for _, group := range onlyClaims(volumeops.Newest(list), func(claim string) bool { return slices.Contains(f[replaced], claim) }) {
		notes = append(notes, "Not restored: "+tasks.NewVolumeError(volumeops.Claims(group), group[0], "").Error())
	}
	return notes
}
