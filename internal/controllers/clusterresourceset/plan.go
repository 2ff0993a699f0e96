// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	bindingName = "clusterresourceset-binding"

	// Resources that failed or have an unknown kind are retried soon at first, because a new CRD is served
	// after a moment, and then less often.
	minRetryInterval = time.Second
	maxRetryInterval = time.Minute
	// secretRecheck applies to Secrets with the strategy Reconcile, which are not watched.
	secretRecheck = 30 * time.Second
	// contentRecheck applies to missing or invalid Secrets, which are not watched.
	contentRecheck = 10 * time.Second
)

var (
	clusterKind = clusterv1.GroupVersion.WithKind("Cluster")
	setKind     = addonsv1.GroupVersion.WithKind("ClusterResourceSet")
	bindingKind = addonsv1.GroupVersion.WithKind("ClusterResourceSetBinding")
)

// BindingStatus is empty: the binding controller has no status on the Cluster.
type BindingStatus struct{}

// PlanBinding decides the writes to a workload cluster.
func PlanBinding(snapshot BindingSnapshot) plan.Plan[BindingStatus] {
	return plan.New(decideBinding(newBindingState(snapshot)), BindingStatus{})
}

// decideBinding applies one resource per plan and records its result, so that a failing resource does not block
// others.
func decideBinding(s bindingState) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.Cluster.DeletionTimestamp != nil {
		// The sets own the binding too, so the garbage collector would not delete it.
		if s.Binding != nil && s.Binding.DeletionTimestamp == nil {
			return plan.Act(clusterv1.DeletingReason, "", plan.Delete{Ref: plan.RefTo(bindingKind, s.Binding), Reason: "its Cluster is being deleted", NoEvent: true})
		}
		return plan.Converge(clusterv1.DeletingReason)
	}
	cleanup := writeBinding(s, newBindingRecord(s), "to remove outdated entries")
	if len(s.Sets) == 0 && len(cleanup) == 0 {
		return plan.Converge("NoClusterResourceSet")
	}
	if !ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason, "the API server of the workload cluster has not answered yet")
	}
	if len(s.pending) > 0 && s.ConnectionError != "" {
		return waitForConnection(s)
	}
	due := s.due()
	if actions := recordFailure(s, due); len(actions) > 0 {
		return plan.Act("RecordingFailure", "", actions...)
	}
	for _, r := range due {
		if actions := resourceActions(s, r); len(actions) > 0 {
			return plan.Act("ApplyingResources", "", actions...)
		}
	}
	if len(cleanup) > 0 {
		return plan.Act("TidyingRecord", "", cleanup...)
	}
	return progress(s)
}

// waitForConnection records the connection error for all pending resources. An event announces a new
// connection, but not the end of failed requests on an existing one.
func waitForConnection(s bindingState) plan.Decision {
	record := newBindingRecord(s)
	for _, r := range s.pending {
		record.markNotApplied(r, notApplied{Cause: s.ConnectionError, Since: s.Now})
	}
	decided := plan.Wait(clusterv1.ConnectionDownReason, s.ConnectionError)
	decided.Actions = writeBinding(s, record, "to record why resources are not applied")
	if !s.Connecting {
		decided = decided.RecheckAt(s.Now.Add(contentRecheck))
	}
	return decided
}

// progress lists the problems of pending resources.
func progress(s bindingState) plan.Decision {
	blocked := contentProblems(s)
	var waiting []string
	var recheck time.Time
	if len(blocked) > 0 {
		recheck = s.Now.Add(contentRecheck)
	}
	for _, r := range s.pending {
		message := fmt.Sprintf("ClusterResourceSet %s, %s: %s", r.set.Name, resourceID(r.ref), r.reason.Cause)
		if _, found := findConflict(s, r); found {
			blocked = append(blocked, message)
		} else {
			waiting = append(waiting, message)
		}
		recheck = plan.Earliest(recheck, r.nextAttempt(s.Now))
	}
	message := strings.Join(append(blocked, waiting...), "; ")
	switch {
	case len(blocked) > 0:
		return plan.Block(addonsv1.NotAppliedReason, message).RecheckAt(recheck)
	case len(waiting) > 0:
		return plan.Wait(addonsv1.NotAppliedReason, message).RecheckAt(recheck)
	}
	converged := plan.Converge(addonsv1.AppliedReason)
	if slices.ContainsFunc(s.Sets, reconcilesSecret) {
		converged = converged.RecheckAt(s.Now.Add(secretRecheck))
	}
	return converged
}

func contentProblems(s bindingState) []string {
	var problems []string
	for _, set := range s.Sets {
		for _, ref := range set.Spec.Resources {
			if content := s.Contents[resourceID(ref)]; content.Problem != "" {
				problems = append(problems, fmt.Sprintf("ClusterResourceSet %s: %s", set.Name, content.Problem))
			}
		}
	}
	return problems
}
