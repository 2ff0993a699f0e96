// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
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

// forCluster returns the set with a condition ResourcesApplied that is about this Cluster only. The original one
// summarizes all selected Clusters.
func (t Tree) forCluster(set addonsv1.ClusterResourceSet) addonsv1.ClusterResourceSet {
	summary := conditions.Find(set.Status.Conditions, addonsv1.ResourcesAppliedCondition)
	if summary == nil || summary.Status == metav1.ConditionTrue {
		return set
	}
	own := *summary
	applied, last := t.AppliedResources(set)
	changeIsInvalid := own.Reason != addonsv1.NotAppliedReason && set.Spec.Strategy == string(addonsv1.ClusterResourceSetStrategyReconcile)
	switch all := len(set.Spec.Resources); {
	case applied >= all && !changeIsInvalid:
		own.Status, own.Reason, own.Message, own.LastTransitionTime = metav1.ConditionTrue, addonsv1.AppliedReason, "", last
	case own.Reason != addonsv1.NotAppliedReason:
		return set // an invalid resource affects all Clusters
	default:
		own.Message = fmt.Sprintf("%d of %s applied to Cluster %s", applied, plan.Pluralize(all, "resource", "resources"), t.Cluster.Name)
		if causes := slices.Concat(t.notAppliedCauses(set)); len(causes) > 0 {
			own.Message += ": " + strings.Join(causes, "; ")
		}
	}
	set.Status.Conditions = slices.Clone(set.Status.Conditions)
	for i := range set.Status.Conditions {
		if set.Status.Conditions[i].Type == own.Type {
			set.Status.Conditions[i] = own
		}
	}
	return set
}

// ResourceSetNeedsAction reports whether an object is a set with a resource that the Cluster gets only after a correction.
func (t Tree) ResourceSetNeedsAction(object Object) bool {
	set, ok := object.Object.(*addonsv1.ClusterResourceSet)
	if !ok {
		return false
	}
	mistakes, _ := t.notAppliedCauses(*set)
	return len(mistakes) > 0
}

// notAppliedCauses returns the causes that the controller recorded in the binding, by resource.
func (t Tree) notAppliedCauses(set addonsv1.ClusterResourceSet) (mistakes, waits []string) {
	var notes map[string]struct {
		Cause       string `json:"cause"`
		NeedsAction bool   `json:"needsAction"`
	}
	if t.ResourceSetBinding == nil || json.Unmarshal([]byte(t.ResourceSetBinding.Annotations[addonsv1.NotAppliedAnnotation]), &notes) != nil {
		return nil, nil
	}
	for _, resource := range set.Spec.Resources {
		name := resource.Kind + "/" + resource.Name
		if note := notes[set.Name+"/"+name]; note.NeedsAction {
			mistakes = append(mistakes, name+": "+note.Cause)
		} else if note.Cause != "" {
			waits = append(waits, name+": "+note.Cause)
		}
	}
	return mistakes, waits
}
