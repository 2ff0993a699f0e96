// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// SelectResourceSets returns the sets that select a Cluster. An empty selector selects nothing.
func SelectResourceSets(sets []addonsv1.ClusterResourceSet, cluster *clusterv1.Cluster) []addonsv1.ClusterResourceSet {
	var selected []addonsv1.ClusterResourceSet
	for _, set := range sets {
		selector, err := metav1.LabelSelectorAsSelector(&set.Spec.ClusterSelector)
		if err == nil && !selector.Empty() && selector.Matches(labels.Set(cluster.Labels)) {
			selected = append(selected, set)
		}
	}
	return selected
}

// AppliedResources returns how many resources of a set were applied to the Cluster, and the time of the last one.
func (t Tree) AppliedResources(set addonsv1.ClusterResourceSet) (count int, last metav1.Time) {
	if t.ResourceSetBinding == nil {
		return 0, last
	}
	for _, binding := range t.ResourceSetBinding.Spec.Bindings {
		for _, resource := range binding.Resources {
			if binding.ClusterResourceSetName != set.Name || !ptr.Deref(resource.Applied, false) || !slices.Contains(set.Spec.Resources, resource.ResourceRef) {
				continue
			}
			count++
			if last.Before(&resource.LastAppliedTime) {
				last = resource.LastAppliedTime
			}
		}
	}
	return count, last
}

// forCluster returns the set with a condition ResourcesApplied and an outcome that are about this Cluster only. The original ones
// summarize all selected Clusters.
func (t Tree) forCluster(set addonsv1.ClusterResourceSet) addonsv1.ClusterResourceSet {
	summary := conditions.Find(set.Status.Conditions, addonsv1.ResourcesAppliedCondition)
	if summary == nil || summary.Status == metav1.ConditionTrue {
		return set
	}
	own := *summary
	applied, last := t.AppliedResources(set)
	mistakes, waits, refused := t.notAppliedCauses(set)
	changeIsInvalid := own.Reason != addonsv1.NotAppliedReason && set.Spec.Strategy == string(addonsv1.ClusterResourceSetStrategyReconcile)
	switch all := len(set.Spec.Resources); {
	case applied >= all && !changeIsInvalid:
		own.Status, own.Reason, own.Message, own.LastTransitionTime = metav1.ConditionTrue, addonsv1.AppliedReason, "", last
	case own.Reason != addonsv1.NotAppliedReason:
		return set // an invalid resource affects all Clusters
	default:
		own.Message = fmt.Sprintf("%d of %s applied to Cluster %s", applied, plan.Pluralize(all, "resource", "resources"), t.Cluster.Name)
		if causes := slices.Concat(mistakes, waits); len(causes) > 0 {
			own.Message += ": " + strings.Join(causes, "; ")
		}
	}
	set.Status.Conditions = slices.DeleteFunc(slices.Clone(set.Status.Conditions), outcomes.Is)
	*conditions.Find(set.Status.Conditions, own.Type) = own
	if len(mistakes) > 0 && own.Status != metav1.ConditionTrue {
		blocked := outcomes.New("clusterresourceset", outcomes.Blocked, refused, own.Reason, own.Message)
		blocked.LastTransitionTime, blocked.ObservedGeneration = own.LastTransitionTime, own.ObservedGeneration
		set.Status.Conditions = append(set.Status.Conditions, blocked.Condition)
	}
	return set
}

// notAppliedCauses returns the causes that the controller recorded in the binding, by resource, and the resource of the first mistake.
func (t Tree) notAppliedCauses(set addonsv1.ClusterResourceSet) (mistakes, waits []string, refused facts.Subject) {
	var notes map[string]struct {
		Cause       string `json:"cause"`
		NeedsAction bool   `json:"needsAction"`
	}
	if t.ResourceSetBinding == nil || json.Unmarshal([]byte(t.ResourceSetBinding.Annotations[addonsv1.NotAppliedAnnotation]), &notes) != nil {
		return nil, nil, refused
	}
	for _, resource := range set.Spec.Resources {
		name := resource.Kind + "/" + resource.Name
		if note := notes[set.Name+"/"+name]; note.NeedsAction {
			mistakes, refused = append(mistakes, name+": "+note.Cause), cmp.Or(refused, facts.Subject{Kind: resource.Kind, Name: resource.Name})
		} else if note.Cause != "" {
			waits = append(waits, name+": "+note.Cause)
		}
	}
	return mistakes, waits, refused
}
