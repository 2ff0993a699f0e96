// SPDX-License-Identifier: Apache-2.0

package etcdcare

import (
	"cmp"
	"slices"

	"github.com/slipway-project/slipway/internal/model/etcd"
)

// The alarms of etcd. An alarm of one member stops the writes of all.
const (
	NoSpace = "NOSPACE"
	Corrupt = "CORRUPT"
)

const (
	defaultQuota = 2 << 30
	// minFreed is the smallest gain for which a member far below its quota is blocked.
	minFreed = 100 << 20
)

// Shares of the quota, in percent.
const (
	// crowdedPercent is below WarningPercent, so that free pages alone cause no warning.
	crowdedPercent = 70
	// WarningPercent is the size from which users are warned.
	WarningPercent = 80
	// RoomPercent is the size below which NOSPACE is cleared. Nearer to the quota the next writes would raise it again.
	RoomPercent = 90
)

// Raised reports whether a present or a removed member has an alarm.
func Raised(view etcd.View, alarm string) bool {
	return slices.Contains(view.StrayAlarms, alarm) || slices.ContainsFunc(view.Members, func(m etcd.Member) bool { return slices.Contains(m.Alarms, alarm) })
}

// Space is the size of a member's database in bytes. Quota is negative without a limit.
type Space struct{ Size, InUse, Quota int64 }

// spaceOf takes the configured quota for members that report none, as before etcd 3.6.
func spaceOf(status etcd.MemberStatus, configuredQuota int64) Space {
	return Space{Size: status.Size, InUse: cmp.Or(status.SizeInUse, status.Size), Quota: cmp.Or(status.Quota, configuredQuota, defaultQuota)}
}

// Fullest returns the space of the member that is nearest to its quota; false when no member reports a size.
func Fullest(view etcd.View, configuredQuota int64) (fullest Space, known bool) {
	for _, member := range view.Members {
		space := spaceOf(view.Statuses[view.NodeOf(member)], configuredQuota)
		if space.Size > 0 && cmp.Or(cmp.Compare(space.Percent(), fullest.Percent()), cmp.Compare(space.Size, fullest.Size)) > 0 {
			fullest = space
		}
	}
	return fullest, fullest.Size > 0
}

// Percent returns the size as a share of the quota; 0 without a limit.
func (s Space) Percent() float64 {
	if s.Quota <= 0 {
		return 0
	}
	return 100 * float64(s.Size) / float64(s.Quota)
}

// IsCrampedBy reports whether a value of the flag quota-backend-bytes would lower the quota, and leave the database no room.
func (s Space) IsCrampedBy(configuredQuota int64) bool {
	lowered := Space{Size: s.Size, Quota: cmp.Or(configuredQuota, defaultQuota)}
	return lowered.Percent() > max(RoomPercent, s.Percent())
}

// fragmented reports whether a defragmentation frees enough to block the member for it.
func (s Space) fragmented() bool {
	free := s.Size - s.InUse
	return free >= max(s.Size/2, minFreed) || s.Percent() >= crowdedPercent && free >= s.Quota/10
}
