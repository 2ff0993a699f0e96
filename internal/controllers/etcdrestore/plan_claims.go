// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"slices"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// claimsBefore lets the end of a restore name each claim of its plan, although the Machines that listed them are gone by then. It is nil
// without claims.
func claimsBefore(s state, proposal restore.Proposal) *restore.Claims {
	var claims restore.Claims
	if last := s.last; last != nil && last.Before != nil && (last.Step != restore.Done || last.Volumes != nil) {
		claims.Lost = slices.Clone(last.Before.Lost)
	}
	replaced := slices.Concat(proposal.Lost, proposal.Workers, proposal.Survivors)
	for _, machine := range s.Machines {
		deleted := machine.Name != proposal.Target && slices.Contains(replaced, machine.Name)
		for _, volume := range volumes.Guarded(machine) {
			switch {
			case deleted && !volume.Copy:
				claims.Lost = append(claims.Lost, volume.String())
			case volume.InUse() && proposal.Snapshot != nil && volume.Switched.After(proposal.Snapshot.Time):
				claims.Kept, claims.Moved = append(claims.Kept, volume.Claim), append(claims.Moved, volume.Claim)
			case volume.InUse():
				claims.Kept = append(claims.Kept, volume.Claim)
			}
		}
	}
	if len(claims.Lost)+len(claims.Kept) == 0 {
		return nil
	}
	return &restore.Claims{Lost: firstClaims(claims.Lost), Kept: firstClaims(claims.Kept), Moved: firstClaims(claims.Moved)}
}

// firstClaims keeps the record small.
func firstClaims(list []string) []string {
	list, size := slices.Compact(slices.Sorted(slices.Values(list))), 0
	for i, claim := range list {
		size += len(claim)
		if size > maxClaimBytes/4 {
			return list[:i]
		}
	}
	return list
}
