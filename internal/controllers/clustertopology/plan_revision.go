// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const (
	// changedAnnotation on an infrastructure pool is the time at which the class last changed its hosts.
	changedAnnotation = "slipway.dev/changed-at"
	// poolReactionTime is the time for a provider to start replacing hosts. Until then the MachinePool still looks complete,
	// and the contract has no field that relates its status to the changed objects.
	poolReactionTime = 15 * time.Second
)

// planRevision records that all machines have the revision of the class. The next Clusters may change then.
func planRevision(s Snapshot) plan.Decision {
	converged := plan.Converge(clusterv1.ReconcileSucceededReason)
	applied := s.Revision != "" && s.Revision == s.Cluster.Annotations[topology.RevisionAnnotation]
	recordedAsDone := s.Revision == s.Cluster.Annotations[topology.DoneRevisionAnnotation]
	if !applied || recordedAsDone || !allComplete(s) {
		return converged
	}
	if reaction := awaitedPoolReaction(s); !reaction.IsZero() {
		return converged.RecheckAt(reaction)
	}
	intent := plan.IntentFor(kind, s.Cluster)
	intent.SetAnnotations(map[string]string{topology.DoneRevisionAnnotation: s.Revision})
	return plan.Act("RecordingRevision", "", plan.Apply{Object: intent, Aspect: "revision", Reason: "all machines have this revision of the class"})
}

func isComplete(workers Workers) bool {
	return workers.IsComplete() && (workers.Pool == nil || workers.Infrastructure != nil && isObserved(workers.Infrastructure))
}

// allComplete reports whether the control plane and all workers have only available machines of their current
// specification.
func allComplete(s Snapshot) bool {
	if s.ControlPlane == nil || slices.ContainsFunc(s.Workers, func(w Workers) bool { return !isComplete(w) }) {
		return false
	}
	if !isObserved(s.ControlPlane) {
		return false
	}
	counts := s.ControlPlane.Replicas()
	for _, count := range []*int32{counts.Current, counts.UpToDate, counts.Ready, counts.Available} {
		if counts.Desired != nil && (count == nil || *count != *counts.Desired) {
			return false
		}
	}
	return true
}

// isObserved reports whether the status of an object is about its current specification.
func isObserved(object *contract.Object) bool {
	observed, found, err := unstructured.NestedInt64(object.Object, "status", "observedGeneration")
	return err == nil && (!found || observed >= object.GetGeneration())
}
