// SPDX-License-Identifier: Apache-2.0

package drains

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Clients of Cluster API, such as the end-to-end tests of providers, search the condition Deleting for this phrase.
const phraseBudget = "cannot evict pod as it would violate the pod's disruption budget. The disruption budget %s needs"

// Refusal is the reason why the API server would not evict a Pod now.
type Refusal struct {
	// Message names the cause and the fix.
	Message string
	// Permanent is true if waiting alone does not help.
	Permanent bool
	// Since is when the budget has allowed its last disruption; zero if that is unknown.
	Since time.Time
}

// budget tracks a PodDisruptionBudget while a plan is made: each eviction uses one disruption.
type budget struct {
	*policyv1.PodDisruptionBudget
	selector  labels.Selector
	remaining int32
}

// Budgets predicts the answers of the API server to evictions.
type Budgets []*budget

// NewBudgets begins with the disruptions that the statuses allow.
func NewBudgets(all []policyv1.PodDisruptionBudget) Budgets {
	var list Budgets
	for i := range all {
		// A nil selector matches no Pod, an empty one matches all. The API server refuses invalid ones.
		selector, err := metav1.LabelSelectorAsSelector(all[i].Spec.Selector)
		if err == nil {
			list = append(list, &budget{PodDisruptionBudget: &all[i], selector: selector, remaining: all[i].Status.DisruptionsAllowed})
		}
	}
	return list
}

func (b *budget) covers(pod *corev1.Pod) bool {
	return b.Namespace == pod.Namespace && b.selector.Matches(labels.Set(pod.Labels))
}

func (list Budgets) covering(pod *corev1.Pod) Budgets {
	return slices.DeleteFunc(slices.Clone(list), func(b *budget) bool { return !b.covers(pod) })
}

// Reserve returns why the API server would refuse to evict the Pod, or nil after using one disruption. Checking
// in advance avoids refused requests and names the budget, which the server's response does not.
func (list Budgets) Reserve(pod *corev1.Pod) *Refusal {
	switch covering := list.covering(pod); {
	case pod.Status.Phase == corev1.PodPending || len(covering) == 0:
		return nil
	case len(covering) == 1:
		return covering[0].reserve(pod)
	default:
		var names []string
		for _, each := range covering {
			names = append(names, each.Name)
		}
		slices.Sort(names)
		return &Refusal{Permanent: true, Message: fmt.Sprintf("covered by more than one PodDisruptionBudget of namespace %s (%s), "+
			"for which Kubernetes refuses evictions: change their selectors so that only one matches", pod.Namespace, strings.Join(names, ", "))}
	}
}

// ignores reports whether a Pod can be evicted without a disruption.
func (b *budget) ignores(pod *corev1.Pod) bool {
	alwaysAllowed := ptr.Deref(b.Spec.UnhealthyPodEvictionPolicy, "") == policyv1.AlwaysAllow
	isMet := b.Status.DesiredHealthy > 0 && b.Status.CurrentHealthy >= b.Status.DesiredHealthy
	return pod.Status.Phase == corev1.PodPending || !conditions.PodReady(pod) && (alwaysAllowed || isMet)
}

func (b *budget) isOutdated() bool { return b.Status.ObservedGeneration < b.Generation }

// exhausted returns the condition of a budget that allows no disruption; the zero value for other budgets.
func (b *budget) exhausted() metav1.Condition {
	if c := meta.FindStatusCondition(b.Status.Conditions, policyv1.DisruptionAllowedCondition); c != nil && c.Status != metav1.ConditionTrue {
		return *c
	}
	return metav1.Condition{}
}

func (b *budget) reserve(pod *corev1.Pod) *Refusal {
	switch {
	case b.ignores(pod):
		return nil
	case !b.isOutdated() && b.remaining > 0:
		b.remaining--
		return nil
	}
	return new(b.refusal())
}

func (b *budget) refusal() Refusal {
	name, status, exhausted := b.Namespace+"/"+b.Name, b.Status, b.exhausted()
	refusal := Refusal{Since: exhausted.LastTransitionTime.Time}
	switch {
	case b.isOutdated():
		refusal.Message = fmt.Sprintf("blocked by PodDisruptionBudget %s, whose status is not computed yet (by the kube-controller-manager)", name)
	case status.DisruptionsAllowed > 0:
		refusal.Message = fmt.Sprintf("blocked by PodDisruptionBudget %s until other Pods that it covers have moved", name)
	case exhausted.Reason == policyv1.SyncFailedReason:
		refusal.Permanent = true
		refusal.Message = fmt.Sprintf("blocked by PodDisruptionBudget %s, whose status cannot be computed (%s): correct or delete it", name, exhausted.Message)
	case status.ExpectedPods > 0 && status.DesiredHealthy >= status.ExpectedPods:
		refusal.Permanent = true
		refusal.Message = fmt.Sprintf(phraseBudget+" %d of %d Pods healthy, so it never allows a disruption: scale up its Pods, or relax or delete it",
			b.Name, status.DesiredHealthy, status.ExpectedPods)
	default:
		refusal.Message = fmt.Sprintf(phraseBudget+" %s and has %d: repair its Pods, give them a Node, or relax it",
			b.Name, plan.Pluralize(int(status.DesiredHealthy), "healthy Pod", "healthy Pods"), status.CurrentHealthy)
	}
	return refusal
}
