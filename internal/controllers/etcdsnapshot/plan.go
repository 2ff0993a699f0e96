// SPDX-License-Identifier: Apache-2.0

package etcdsnapshot

import (
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var kind = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)

const (
	firstRetry, lastRetry = 15 * time.Second, 15 * time.Minute
	// keysRecheck finds changed keys, because Secrets are not watched.
	keysRecheck = 5 * time.Minute
	// firstMemberWait spares a new cluster a failed attempt. It ends, because a member with an alarm still gives a snapshot.
	firstMemberWait = 15 * time.Minute
	// clockSkew is how far the clock of another process may be ahead.
	clockSkew = 5 * time.Minute
)

// Plan decides the next step for the snapshots of a Cluster.
func Plan(s Snapshot) plan.Plan[Status] {
	record, recorded := snapshots.RecordOf(s.Cluster)
	decided := decide(s, record, recorded)
	if s.Policy == nil {
		return plan.New(decided, Status{})
	}
	if len(decided.Actions) == 0 && s.Unsupported == "" && !record.Failed.Unsupported {
		decided.Recheck = plan.Earliest(decided.Recheck, s.Now.Add(keysRecheck))
	}
	fails := record.Failures > 0 && !record.Failed.Unsupported
	if fails && isRepeated(s) && !etcdHasReturned(s, record) {
		decided = decided.AfterFailure(etcdv1.SnapshotFailedReason, "etcd snapshots fail: "+record.Failed.Problem)
	}
	planned := plan.New(decided, status(s, record))
	if fails {
		planned.Warning = plan.Warning{Reason: etcdv1.SnapshotFailedReason, Message: record.Failed.Problem, Key: "failed"}
	}
	return planned
}

// isRepeated reports whether further attempts follow, and could succeed. Without a healthy member, the control plane reports the cause.
func isRepeated(s Snapshot) bool {
	paused, _ := lifecycle.Paused(s.Cluster, s.Cluster)
	return !paused && s.Unsupported == "" && snapshots.Suspended(s.Cluster) == "" && s.MemberHealthy
}

// etcdHasReturned reports whether the last attempt fell into an outage of etcd that is over.
func etcdHasReturned(s Snapshot, record snapshots.Record) bool {
	return s.HealthySince.After(record.Failed.Time) && !s.HealthySince.After(s.Now)
}

func decide(s Snapshot, record snapshots.Record, recorded bool) plan.Decision {
	paused, why := lifecycle.Paused(s.Cluster, s.Cluster)
	applies, job := s.Policy != nil && s.Unsupported == "", s.Job
	switch {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why)
	case !applies && recorded:
		return plan.Act("RemovingRecord", "", plan.RemoveAnnotation(kind, s.Cluster, etcdv1.SnapshotsAnnotation, "no policy applies"))
	case !applies:
		return plan.Converge("NoSnapshots")
	case snapshots.Suspended(s.Cluster) != "":
		return plan.Wait("Suspended", snapshots.Suspended(s.Cluster)).AsPlanned()
	case record.Since.IsZero():
		return write(s, snapshots.Record{Since: s.Now.UTC().Truncate(time.Second)}, "EtcdSnapshotPolicy "+s.Policy.Name+" applies")
	case job != nil && job.Result == nil:
		return plan.Wait("Saving", "a snapshot is in progress")
	case job != nil && job.Take.Cluster.UID == s.Cluster.UID && job.Take.Number == record.Attempts+1:
		return write(s, record.With(*job.Result), "an attempt to save a snapshot has ended")
	case record.Failed.Unsupported && s.Demand.Request == record.Failed.Request:
		return plan.Converge(etcdv1.SnapshotsNotSupportedReason)
	}
	reason, at := nextAttempt(s, record)
	switch {
	case !at.After(s.Now):
		take := snapshots.Take{Cluster: plan.RefTo(kind, s.Cluster), Number: record.Attempts + 1, Reason: reason, Demand: s.Demand}
		return plan.Act("Saving", "", plan.Operate{System: snapshots.System, Operation: take, Reason: occasions[reason]})
	case record.Failures > 0:
		return plan.Wait(etcdv1.SnapshotFailedReason, record.Failed.Problem).RecheckAt(at)
	case record.Attempts == 0:
		return plan.Wait(etcdv1.NoSnapshotYetReason, "no member of etcd is healthy yet").RecheckAt(at)
	}
	return plan.Converge(etcdv1.SnapshotSavedReason).RecheckAt(at)
}

// nextAttempt returns the occasion and the time of the next snapshot.
func nextAttempt(s Snapshot, record snapshots.Record) (reason string, at time.Time) {
	reason, at = snapshots.OnSchedule, s.Now
	switch saved := record.Saved; {
	case s.Demand.Upgrade != "" && s.Demand.Upgrade != saved.Upgrade:
		reason = snapshots.OnUpgrade
	case s.Demand.Request != "" && s.Demand.Request != saved.Request:
		reason = snapshots.OnRequest
	case record.Attempts == 0 && !s.MemberHealthy:
		at = record.Since.Add(firstMemberWait)
	case saved.Name == "", record.Failures > 0, saved.Time.After(s.Now.Add(clockSkew)):
	case s.Demand.Basis != saved.Basis:
		reason = snapshots.OnChange
	default:
		at = snapshots.NextSlot(s.Policy.Spec.Schedule, s.Cluster, saved.Time)
	}
	// A new request, a corrected policy and the return of etcd end the pause after a failure.
	unchanged := record.Failed.Demand == s.Demand && !etcdHasReturned(s, record)
	if failed := record.Failed; record.Failures > 0 && unchanged && !failed.Time.After(s.Now.Add(clockSkew)) {
		at = failed.Time.Add(min(firstRetry<<min(record.Failures-1, 10), lastRetry, snapshots.Interval(s.Policy.Spec.Schedule)))
	}
	return reason, at
}

func write(s Snapshot, record snapshots.Record, reason string) plan.Decision {
	intent := plan.IntentFor(kind, s.Cluster)
	intent.SetAnnotations(map[string]string{etcdv1.SnapshotsAnnotation: record.String()})
	return plan.Act("Recording", "", plan.Apply{Object: intent, Aspect: "record", Reason: reason})
}

// occasions explain why a snapshot is saved.
var occasions = map[string]string{
	snapshots.OnSchedule: "it is scheduled",
	snapshots.OnRequest:  "it is requested",
	snapshots.OnUpgrade:  "an upgrade is due",
	snapshots.OnChange:   "the cluster has changed",
}
