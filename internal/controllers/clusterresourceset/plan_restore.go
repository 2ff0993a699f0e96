// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"time"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// applyDuration covers the writes of one resource, whose recorded time is their start.
const applyDuration = 30 * time.Second

// restoreGrace is the time after a restore in which a binding may still record it. An older restore was made by a version that applied nothing
// again, and users have arranged the cluster's objects since.
const restoreGrace = 10 * time.Minute

// forgetUndone records the resources that the restored data may lack as not applied.
func forgetUndone(s bindingState) []plan.Action {
	last, _ := restore.RecordOf(s.Cluster) // restore.ReplacesData covers the error
	if last == nil || last.Step == restore.Done && s.Now.Sub(last.Since) > restoreGrace {
		return nil
	}
	record, found := newBindingRecord(s), false
	for _, set := range s.Sets {
		for _, ref := range set.Spec.Resources {
			recorded, reason := resourceBinding(s.Binding, set.Name, ref), record.notApplied[recordKey(set.Name, ref)]
			// A resource that waits for a kind has applied its other objects.
			partly := len(reason.UnservedKinds) > 0 && precedes(reason.Since, *last)
			if partly || isApplied(recorded) && undoes(*last, set, recorded.LastAppliedTime.Time) {
				record.markNotApplied(resource{set: set, ref: ref}, notApplied{Cause: "it is applied again after the restore of etcd", Since: s.Now})
				found = true
			}
		}
	}
	if !found {
		return nil
	}
	return writeBinding(s, record, "the restored etcd may lack its resources")
}

// undoes spares the resources that the data has, because users may have deleted or changed their objects on purpose. Data that is not from a
// snapshot has no known age; only the strategy Reconcile allows a second apply in doubt.
func undoes(last restore.Record, set *addonsv1.ClusterResourceSet, applied time.Time) bool {
	if last.Snapshot == nil {
		return precedes(applied, last) && reconciles(set)
	}
	return precedes(applied, last) && applied.Add(applyDuration).After(last.Snapshot.Time)
}

// precedes reports whether a write has reached the data from before a restore, whose ID is the time of its start.
func precedes(written time.Time, last restore.Record) bool {
	return !last.Step.After(restore.Starting) || written.Unix() <= last.ID
}

// writeTime is the time to record for a write. It follows the last restore also if the clock was set back, or the write would be repeated.
func writeTime(s bindingState) time.Time {
	if last, _ := restore.RecordOf(s.Cluster); last != nil && s.Now.Unix() <= last.ID {
		return time.Unix(last.ID+1, 0)
	}
	return s.Now
}
