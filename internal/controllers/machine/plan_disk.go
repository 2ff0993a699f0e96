// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

const (
	// unreadTimeout limits the wait for a connection, for a Machine without known data that needs no drain.
	unreadTimeout = time.Minute
	// remainsTimeout limits the wait for a workload cluster in which discarded volumes have to be deleted.
	remainsTimeout = 5 * time.Minute
	// maxRemainsAttempts ends deletions that are refused, for example by a webhook.
	maxRemainsAttempts = 8
)

var (
	claimKind  = corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim")
	volumeKind = corev1.SchemeGroupVersion.WithKind("PersistentVolume")
)

// recordVolumes returns nil if the record of the Machine is current, or the best knowledge.
func recordVolumes(s state) plan.Action {
	switch {
	case !s.Disk.Known || s.Disk.Record == s.Machine.Annotations[volumes.RecordAnnotation]:
		return nil
	case s.Disk.Record == "":
		return plan.RemoveAnnotation(kind, s.Machine, volumes.RecordAnnotation, "it has no local volumes any more")
	}
	intent := plan.IntentFor(kind, s.Machine)
	intent.SetAnnotations(map[string]string{volumes.RecordAnnotation: s.Disk.Record})
	return plan.Apply{Object: intent, Aspect: "volumes", Reason: "its local volumes have changed"}
}

// keepsHost reports whether the deletion of the host has not begun.
func keepsHost(s state) bool {
	return s.hostMayExist && (s.infrastructure == nil || s.infrastructure.GetDeletionTimestamp() == nil)
}

// waitForConsent covers a deletion by a user, and a volume that the owner has not seen.
func waitForConsent(s state) (decided plan.Decision, done bool) {
	if !volumes.Applies(s.Cluster) || !s.hostMayExist {
		return decided, true
	}
	if record := recordVolumes(s); record != nil {
		return plan.Act(clusterv1.DeletingReason, "recording its local volumes", record), false
	}
	if volumes.Movable(s.Machine) {
		return plan.Wait(volumes.MovingReason, "waiting for the move of "+volumes.Names(volumes.AtRisk(s.Machine))).AsPlanned().
			RecheckAt(s.Now.Add(recheckInterval)), false
	}
	if hold := volumes.Hold(volumes.MoveData, s.Machine); hold != nil {
		return hold.RecheckAt(s.Now.Add(recheckInterval)), false
	}
	if !awaitsVolumeList(s) {
		return decided, true
	}
	consent := volumes.Consent(append(volumes.Guarded(s.Machine), volumes.Volume{Name: volumes.Unread}))
	return plan.Wait("VolumesUnknown", fmt.Sprintf("it may have new local volumes (%s); to continue without the check, annotate Machine %s with %s=%s",
		s.Disk.Err, s.Machine.Name, volumes.ConsentAnnotation, consent)).RecheckAt(nextRecheck(s, s.Machine.DeletionTimestamp.Time)), false
}

// awaitsVolumeList reports whether a failed read of the volumes stops the deletion.
func awaitsVolumeList(s state) bool {
	switch started := s.Machine.Status.Deletion; {
	case s.Disk.Err == "" || !keepsHost(s) || !s.needsNodeCleanup || volumes.Discards(s.Machine, volumes.Unread):
		return false
	case started != nil && !started.WaitForPreTerminateHookStartTime.IsZero():
		return false // the check after the drain has passed, and the API may return only when this host is gone
	case s.Connection.Connected || volumes.HasData(s.Machine):
		return true
	}
	// The drain waits for the connection too, within the limits that the user has set.
	return s.drain.over && s.Now.Sub(lastContact(s)) < unreadTimeout
}

// deleteRemains deletes the claims of discarded volumes, whose Pods would stay Pending. A StatefulSet then creates new ones.
func deleteRemains(s state) (decided plan.Decision, done bool) {
	const message = "deleting the claims of its discarded volumes"
	if s.Disk.Err != "" {
		since := s.Machine.DeletionTimestamp.Time
		if !s.Connection.Connected {
			since = latest(since, lastContact(s))
		}
		return plan.Wait(clusterv1.DeletingNodeReason, message+": "+s.Disk.Err).RecheckAt(s.Now.Add(recheckInterval)),
			!s.needsNodeCleanup || s.Now.Sub(since) > remainsTimeout
	}
	var actions []plan.Action
	for _, ref := range s.Disk.Remains {
		ref.Cluster = clusterKey(s)
		actions = append(actions, plan.Delete{
			Ref: ref, Immediately: ref.Kind == podKind.Kind, Takes: plan.Elsewhere, Reason: "the volume was discarded with Machine " + s.Machine.Name,
		})
	}
	refused := slices.ContainsFunc(actions, s.LastFailure.Of) && s.LastFailure.Count >= maxRemainsAttempts
	return plan.Act(clusterv1.DeletingNodeReason, message, actions...), len(actions) == 0 || refused
}

func lossWarning(s state) plan.Warning {
	if s.deleting && volumes.Applies(s.Cluster) {
		if message := volumes.LossWarning(s.Machine); message != "" {
			return plan.Warning{Reason: "VolumesLost", Message: message}
		}
	}
	return plan.Warning{}
}
