// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const day = 24 * time.Hour

// nextSlot returns the first time of a Cluster's schedule after another. An unknown zone counts as UTC, so that the backups continue.
func nextSlot(schedule storagev1.Schedule, cluster metav1.Object, after time.Time) time.Time {
	at, err := time.Parse("15:04", schedule.At)
	if err != nil {
		// With another name, the backups do not begin together with the snapshots of etcd.
		other := &metav1.ObjectMeta{Namespace: cluster.GetNamespace(), Name: cluster.GetName() + "/volumes"}
		return snapshots.NextSlot(etcdv1.Schedule{Every: schedule.Every}, other, after)
	}
	zone, interval := cmp.Or(windows.Zone(schedule.TimeZone), time.UTC), volumetasks.Interval(schedule)
	// The dates are fixed, so a late backup does not shift the later ones. Truncate counts from a Monday.
	period := max(interval.Truncate(day), day)
	year, month, number := after.In(zone).Date()
	onClock := func(date time.Time, later time.Duration) time.Time {
		return time.Date(date.Year(), date.Month(), date.Day(), at.Hour(), at.Minute()+int(later/time.Minute), 0, 0, zone).UTC()
	}
	for date := time.Date(year, month, number-1, 0, 0, 0, 0, time.UTC).Truncate(period); ; date = date.Add(period) {
		if first := onClock(date, 0); interval <= time.Hour && !first.After(after) {
			// On the clock, the repeated hour at the end of daylight saving would have no backup.
			if slot := first.Add(after.Sub(first).Truncate(interval) + interval); slot.Before(onClock(date, day)) {
				return slot
			}
			continue
		}
		for later := time.Duration(0); later < day; later += interval {
			if slot := onClock(date, later); slot.After(after) {
				return slot
			}
		}
	}
}
