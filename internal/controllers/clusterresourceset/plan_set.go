// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	setName = "clusterresourceset"
	// maxCausesNamed limits the Clusters in a message, and the resources of each.
	maxCausesNamed = 3
)

// PlanSet decides the actions and the status of a ClusterResourceSet.
func PlanSet(s SetSnapshot) plan.Plan[addonsv1.ClusterResourceSetStatus] {
	decided := decideSet(s)
	return plan.New(decided, status(s))
}

func decideSet(s SetSnapshot) plan.Decision {
	if paused, why := lifecycle.Paused(nil, s.Set); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if deletes := deleteStaleBindings(s); len(deletes) > 0 {
		return plan.Act("TidyingBindings", "", deletes...)
	}
	if s.Set.DeletionTimestamp != nil {
		for _, binding := range s.Bindings {
			if bindingHasSet(binding, s.Set.Name) {
				return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("ClusterResourceSetBinding %s still lists it", binding.Name))
			}
		}
		return lifecycle.Finish(setKind, s.Set, addonsv1.ClusterResourceSetFinalizer, "no binding lists it any more")
	}
	if !slices.Contains(s.Set.Finalizers, addonsv1.ClusterResourceSetFinalizer) {
		return plan.Act("Claiming", "", plan.AddFinalizer(setKind, s.Set, addonsv1.ClusterResourceSetFinalizer))
	}
	if ref, content := contentProblem(s); content.Problem != "" {
		decided := plan.Block(addonsv1.NotAppliedReason, content.Problem).RecheckAt(s.Now.Add(contentRecheck))
		if content.Reason == addonsv1.NotAppliedReason { // there is no object to correct
			return decided
		}
		return decided.For(ref.Kind, ref.Name)
	}
	decided := awaitClusters(s)
	if len(s.Clusters) > 0 && reconcilesSecret(s.Set) {
		decided = decided.RecheckAt(s.Now.Add(secretRecheck))
	}
	return decided
}

// deleteStaleBindings deletes bindings whose Cluster is gone, which remain after a crash at the end of a
// deletion.
func deleteStaleBindings(s SetSnapshot) []plan.Action {
	var deletes []plan.Action
	for _, binding := range s.Bindings {
		if bindingHasSet(binding, s.Set.Name) && binding.DeletionTimestamp == nil && !slices.Contains(s.AllClusters, binding.Name) {
			deletes = append(deletes, plan.Delete{Ref: plan.RefTo(bindingKind, binding), Takes: plan.Nothing, Reason: "its Cluster is deleted", NoEvent: true})
		}
	}
	return deletes
}

func bindingHasSet(binding *addonsv1.ClusterResourceSetBinding, set string) bool {
	return slices.ContainsFunc(binding.Spec.Bindings, func(entry addonsv1.ResourceSetBinding) bool { return entry.ClusterResourceSetName == set })
}

// resourcesToRead omits resources that were applied once and for all.
func resourcesToRead(s SetSnapshot) []addonsv1.ResourceRef {
	if paused, _ := lifecycle.Paused(nil, s.Set); paused || s.Set.DeletionTimestamp != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Set.Spec.Resources), func(ref addonsv1.ResourceRef) bool {
		return !slices.ContainsFunc(s.Clusters, func(cluster *clusterv1.Cluster) bool {
			return !appliedOnce(s.Set, resourceBinding(bindingOf(s, cluster), s.Set.Name, ref))
		})
	})
}

// bindingOf returns nil if the Cluster has no binding yet.
func bindingOf(s SetSnapshot, cluster *clusterv1.Cluster) *addonsv1.ClusterResourceSetBinding {
	for _, binding := range s.Bindings {
		if binding.Name == cluster.Name {
			return binding
		}
	}
	return nil
}

// contentProblem returns the first problem that prevents applying a resource to any Cluster. Without selected
// Clusters, there is nothing to apply and no problem.
func contentProblem(s SetSnapshot) (addonsv1.ResourceRef, Content) {
	for _, ref := range s.Set.Spec.Resources {
		if content := s.Contents[resourceID(ref)]; content.Problem != "" && len(s.Clusters) > 0 {
			return ref, content
		}
	}
	return addonsv1.ResourceRef{}, Content{}
}

// awaitClusters describes the selected Clusters that lack resources, and why. Clusters that are being deleted get no resources.
func awaitClusters(s SetSnapshot) plan.Decision {
	var waiting, names []string
	var refused []addonsv1.ResourceRef
	for _, cluster := range s.Clusters {
		if causes, mistakes := pendingResourceCauses(s, cluster); len(causes) > 0 && cluster.DeletionTimestamp == nil {
			waiting = append(waiting, fmt.Sprintf("Cluster %s (%s)", cluster.Name, plan.JoinFirst(causes, maxCausesNamed, "; ")))
			names, refused = append(names, cluster.Name), append(refused, mistakes...)
		}
	}
	if len(waiting) == 0 {
		return plan.Converge(addonsv1.AppliedReason)
	}
	slices.Sort(waiting)
	message := "not applied yet to " + plan.JoinFirst(waiting, maxCausesNamed, "; ")
	for _, ref := range s.Set.Spec.Resources {
		if slices.Contains(refused, ref) {
			return plan.Block(addonsv1.NotAppliedReason, message).For(ref.Kind, ref.Name)
		}
	}
	return plan.Wait(addonsv1.NotAppliedReason, message).For(clusterv1.ClusterKind, slices.Min(names)).AsPlanned()
}

// pendingResourceCauses returns a cause for each resource that is not applied to a Cluster, and the resources that need a correction.
func pendingResourceCauses(s SetSnapshot, cluster *clusterv1.Cluster) (causes []string, mistakes []addonsv1.ResourceRef) {
	binding := bindingOf(s, cluster)
	reasons := readNotApplied(binding)
	for _, ref := range s.Set.Spec.Resources {
		recorded := resourceBinding(binding, s.Set.Name, ref)
		if isApplied(recorded) && (!reconciles(s.Set) || recorded.Hash == s.Contents[resourceID(ref)].Hash) {
			continue
		}
		paused, why := lifecycle.Paused(cluster, cluster)
		reason := reasons[recordKey(s.Set.Name, ref)]
		switch {
		case paused:
			return []string{why}, nil
		case !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false):
			return []string{"its control plane is not initialized yet"}, nil
		case reason.Cause != "":
			causes = append(causes, resourceID(ref)+": "+reason.Cause)
			if reason.NeedsAction {
				mistakes = append(mistakes, ref)
			}
		default:
			causes = append(causes, resourceID(ref)+" is next")
		}
	}
	return causes, mistakes
}
