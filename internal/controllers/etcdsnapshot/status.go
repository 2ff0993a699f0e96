// SPDX-License-Identifier: Apache-2.0

package etcdsnapshot

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Status is the part of a Cluster's status that this controller reports: the condition EtcdSnapshotCurrent.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

func status(s Snapshot, record snapshots.Record) Status {
	current := condition(s, record)
	if len(s.OtherPolicies) > 0 {
		current.Message += fmt.Sprintf(" (EtcdSnapshotPolicy %s applies, not the newer %s)", s.Policy.Name, plan.JoinFirst(s.OtherPolicies, 3, ", "))
	}
	return Status{Conditions: conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now, current)}
}

// condition states a time instead of an age, which would need a write each minute.
func condition(s Snapshot, record snapshots.Record) metav1.Condition {
	const name = etcdv1.EtcdSnapshotCurrentCondition
	last := "There is no snapshot of etcd yet"
	if record.Saved.Name != "" {
		last = fmt.Sprintf("The last snapshot of etcd is %s, from %s", record.Saved.Name, record.Saved.Time.UTC().Format(time.RFC3339))
	}
	switch {
	case s.Unsupported != "" || record.Failed.Unsupported:
		return conditions.False(name, etcdv1.SnapshotsNotSupportedReason, fmt.Sprintf(
			"No snapshots are saved, because %s; exclude the Cluster from EtcdSnapshotPolicy %s", cmp.Or(s.Unsupported, record.Failed.Problem), s.Policy.Name))
	case record.Failures > 0:
		return conditions.False(name, etcdv1.SnapshotFailedReason, last+". The last attempt failed: "+record.Failed.Problem)
	case s.Now.After(deadline(s, record)):
		cause := cmp.Or(snapshots.Suspended(s.Cluster), "snapshots take longer than the schedule allows, or the controllers did not run")
		return conditions.False(name, etcdv1.SnapshotOverdueReason, last+". The next is overdue: "+cause)
	case record.Saved.Problem != "":
		return conditions.False(name, etcdv1.SnapshotSavedReason, last+", but "+record.Saved.Problem)
	case record.Saved.Name == "":
		return conditions.Unknown(name, etcdv1.NoSnapshotYetReason, last)
	}
	return conditions.True(name, etcdv1.SnapshotSavedReason, last)
}

// deadline allows one missed snapshot.
func deadline(s Snapshot, record snapshots.Record) time.Time {
	if record.Saved.Name == "" {
		return cmp.Or(record.Since, s.Now).Add(2 * firstMemberWait)
	}
	return record.Saved.Time.Add(2 * snapshots.Interval(s.Policy.Spec.Schedule))
}
