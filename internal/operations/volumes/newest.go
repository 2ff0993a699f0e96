// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// emptyBytes is the size of an empty folder.
const emptyBytes = 4096

// Newest returns the newest backup of each claim, in the groups that were saved together, newest first. It passes over provisional
// backups, over the ones that earlier versions have made of empty volumes after a loss, and over incomplete groups.
func Newest(list []volumetasks.Backup) (groups [][]volumetasks.Backup) {
	list = volumetasks.WithoutReplaced(list)
	slices.SortStableFunc(list, func(a, b volumetasks.Backup) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Claim, b.Claim))
	})
	volumetasks.FillWith(list)
	hasGood := map[string]bool{}
	for _, b := range list {
		hasGood[b.Claim] = hasGood[b.Claim] || !b.Provisional
	}
	list = slices.DeleteFunc(list, func(b volumetasks.Backup) bool { return b.Provisional && hasGood[b.Claim] })
	chosen := map[string]bool{}
	for i, b := range list {
		if chosen[b.Claim] || isEmptySuccessor(list, i) || hasWholePredecessor(list, i) {
			continue
		}
		chosen[b.Claim] = true
		if at := slices.IndexFunc(groups, func(group []volumetasks.Backup) bool { return volumetasks.Together(group[0], b) }); at >= 0 {
			groups[at] = append(groups[at], b)
		} else {
			groups = append(groups, []volumetasks.Backup{b})
		}
	}
	return groups
}

// isEmptySuccessor is false for an empty claim in a group with data, which must stay whole.
func isEmptySuccessor(list []volumetasks.Backup, i int) bool {
	b := list[i]
	return b.Bytes <= emptyBytes && !b.Intended &&
		slices.ContainsFunc(list[i:], func(old volumetasks.Backup) bool {
			return old.Claim == b.Claim && old.Volume != b.Volume && old.Bytes > emptyBytes
		}) &&
		!slices.ContainsFunc(list, func(other volumetasks.Backup) bool { return other.Bytes > emptyBytes && volumetasks.Together(b, other) })
}

// Claims returns the names of the claims of backups.
func Claims(list []volumetasks.Backup) (claims []string) {
	for _, b := range list {
		claims = append(claims, b.Claim)
	}
	return claims
}

// lacking returns the claims that were saved with a backup, and whose own backup of that time was never listed or has expired.
func lacking(list []volumetasks.Backup, b volumetasks.Backup) []string {
	return slices.DeleteFunc(slices.Clone(b.With), func(claim string) bool {
		return slices.ContainsFunc(list, func(other volumetasks.Backup) bool { return other.Claim == claim && volumetasks.Together(b, other) })
	})
}

// hasWholePredecessor is true for the rest of a group if an older backup has all its claims.
func hasWholePredecessor(list []volumetasks.Backup, i int) bool {
	b := list[i]
	return len(lacking(list, b)) > 0 && slices.ContainsFunc(list[i:], func(old volumetasks.Backup) bool {
		return old.Claim == b.Claim && !slices.ContainsFunc(b.With, func(claim string) bool { return !slices.Contains(old.With, claim) }) &&
			len(lacking(list, old)) == 0
	})
}

// Splits returns a sentence without its period for each of the groups that returns without claims with which it was saved. Newest does not
// go back to the whole group by itself, because the application may have stopped to use one of its claims long ago. It also names
// the provisional backups that are newer than a group.
func (t Tasks) Splits(list []volumetasks.Backup, groups [][]volumetasks.Backup, fromCluster string) (notes []string) {
	newest := Newest(list)
	for _, group := range groups {
		b, claims := group[0], strings.Join(Claims(group), ", ")
		at := slices.IndexFunc(newest, func(all []volumetasks.Backup) bool { return slices.Contains(Claims(all), b.Claim) })
		apart := slices.DeleteFunc(slices.Clone(b.With), func(claim string) bool { return slices.Contains(Claims(newest[at]), claim) })
		if gone := lacking(list, b); len(gone) > 0 {
			notes = append(notes, fmt.Sprintf("%s was saved together with %s, whose backup of that time is missing, so their data may not fit",
				claims, strings.Join(gone, ", ")))
		} else if len(apart) > 0 {
			notes = append(notes, fmt.Sprintf("%s was saved together with %s, which has a newer backup, so their data may not fit. `%s` gives all the older one",
				claims, strings.Join(apart, ", "), t.togetherCommand(b, fromCluster)))
		}
		if note := t.passedOver(list, b, fromCluster); note != "" {
			notes = append(notes, note)
		}
	}
	return notes
}

// togetherCommand overwrites a claim, and the ones that were saved with it.
func (t Tasks) togetherCommand(b volumetasks.Backup, fromCluster string) string {
	return t.RestoreCommand(storagev1.VolumeTaskSpec{Claim: b.Claim, Restore: storagev1.RestoreOptions{
		FromCluster: fromCluster, ID: b.ID, Overwrite: true, Together: len(b.With) > 0,
	}})
}
