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
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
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
		// The sets own the binding, so the garbage collector would not delete it.
		if s.Binding != nil && s.Binding.DeletionTimestamp == nil {
			return plan.Act(clusterv1.DeletingReason, "", plan.Delete{
				Ref: plan.RefTo(bindingKind, s.Binding), Takes: plan.Nothing, Reason: "its Cluster is being deleted", NoEvent: true,
			})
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
	if actions := forgetUndone(s); len(actions) > 0 {
		return plan.Act("RecordingRestore", "", actions...)
	}
	if len(s.pending) > 0 && restore.ReplacesData(s.Cluster) {
		return plan.Wait(clusterv1.RestoringEtcdReason, "resources are applied when the restored API answers")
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
	decided := progress(s)
	if decided.Outcome.Kind == plan.Blocked {
		decided.Actions = recordContentProblems(s)
	}
	return decided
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
	blocked, sets := contentProblems(s)
	var waiting []string
	var recheck time.Time
	if len(blocked) > 0 {
		recheck = s.Now.Add(contentRecheck)
	}
	for _, r := range s.pending {
		message := fmt.Sprintf("ClusterResourceSet %s, %s: %s", r.set.Name, resourceID(r.ref), r.reason.Cause)
		if r.reason.NeedsAction {
			blocked, sets = append(blocked, message), append(sets, r.set.Name)
		} else {
			waiting = append(waiting, message)
		}
		recheck = plan.Earliest(recheck, r.nextAttempt(s.Now))
	}
	message := strings.Join(append(blocked, waiting...), "; ")
	switch {
	case len(blocked) > 0:
		return plan.Block(addonsv1.NotAppliedReason, message).For(setKind.Kind, sets[0]).RecheckAt(recheck)
	case len(waiting) > 0:
		return plan.Wait(addonsv1.NotAppliedReason, message).RecheckAt(recheck)
	}
	converged := plan.Converge(addonsv1.AppliedReason)
	if slices.ContainsFunc(s.Sets, reconcilesSecret) {
		converged = converged.RecheckAt(s.Now.Add(secretRecheck))
	}
	return converged
}

// contentProblems also returns the name of the set of each problem.
func contentProblems(s bindingState) (problems, sets []string) {
	for _, set := range s.Sets {
		for _, ref := range set.Spec.Resources {
			if content := s.Contents[resourceID(ref)]; content.Problem != "" {
				problems, sets = append(problems, fmt.Sprintf("ClusterResourceSet %s: %s", set.Name, content.Problem)), append(sets, set.Name)
			}
		}
	}
	return problems, sets
}

// recordContentProblems puts the cause into the binding, because the set's condition names only its first problem, for any Cluster.
func recordContentProblems(s bindingState) []plan.Action {
	record := newBindingRecord(s)
	for _, set := range s.Sets {
		paused, _ := lifecycle.Paused(nil, set)
		for _, ref := range set.Spec.Resources {
			if problem := s.Contents[resourceID(ref)].Problem; problem != "" && !paused && !isApplied(resourceBinding(s.Binding, set.Name, ref)) {
				record.markNotApplied(resource{set: set, ref: ref}, notApplied{Cause: problem, Since: s.Now, NeedsAction: true})
			}
		}
	}
	return writeBinding(s, record, "to record why resources are not applied")
}
