// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// blockedPod is a Pod that must not be evicted now.
type blockedPod struct {
	pod   *corev1.Pod
	cause evictionBlock
}

// evictionBlock is the reason why Pods cannot be evicted. Messages group Pods by it.
type evictionBlock struct {
	// message names the cause and the fix.
	message string
	// permanent is true if waiting alone does not help.
	permanent bool
	// brief is true if the wait has a limit of its own, so that it needs no advice.
	brief bool
}

// budgetState tracks a budget while a plan is made: each eviction uses one disruption.
type budgetState struct {
	budget    *policyv1.PodDisruptionBudget
	selector  labels.Selector
	remaining int32
}

type budgetStates []*budgetState

func newBudgetStates(budgets []policyv1.PodDisruptionBudget) budgetStates {
	var list budgetStates
	for i := range budgets {
		// A nil selector matches no Pod, an empty one matches all. The API server refuses invalid ones.
		selector, err := metav1.LabelSelectorAsSelector(budgets[i].Spec.Selector)
		if err == nil {
			list = append(list, &budgetState{budget: &budgets[i], selector: selector, remaining: budgets[i].Status.DisruptionsAllowed})
		}
	}
	return list
}

// reserve returns why the API server would refuse to evict the Pod, or nil after using one disruption. Checking
// in advance avoids refused requests and names the budget, which the server's response does not.
func (list budgetStates) reserve(pod *corev1.Pod) *evictionBlock {
	if pod.Status.Phase == corev1.PodPending {
		return nil
	}
	var covering budgetStates
	for _, each := range list {
		if each.budget.Namespace == pod.Namespace && each.selector.Matches(labels.Set(pod.Labels)) {
			covering = append(covering, each)
		}
	}
	switch len(covering) {
	case 0:
		return nil
	case 1:
		return covering[0].reserve(pod)
	default:
		var names []string
		for _, each := range covering {
			names = append(names, each.budget.Name)
		}
		slices.Sort(names)
		return &evictionBlock{permanent: true, message: fmt.Sprintf("covered by more than one PodDisruptionBudget of namespace %s (%s), for which Kubernetes refuses evictions: change their selectors so that only one matches",
			pod.Namespace, strings.Join(names, ", "))}
	}
}

func (b *budgetState) reserve(pod *corev1.Pod) *evictionBlock {
	budget := b.budget
	name := budget.Namespace + "/" + budget.Name
	status := budget.Status
	if !conditions.PodReady(pod) {
		policy := budget.Spec.UnhealthyPodEvictionPolicy
		alwaysAllowed := policy != nil && *policy == policyv1.AlwaysAllow
		budgetIsMet := status.DesiredHealthy > 0 && status.CurrentHealthy >= status.DesiredHealthy
		if alwaysAllowed || budgetIsMet {
			return nil
		}
	}
	switch {
	case status.ObservedGeneration < budget.Generation:
		return &evictionBlock{message: fmt.Sprintf("blocked by PodDisruptionBudget %s, whose status is not computed yet (by the kube-controller-manager)", name)}
	case b.remaining > 0:
		b.remaining--
		return nil
	case status.DisruptionsAllowed > 0:
		return &evictionBlock{message: fmt.Sprintf("blocked by PodDisruptionBudget %s until other Pods that it covers have moved", name)}
	}
	for _, condition := range status.Conditions {
		if condition.Type == policyv1.DisruptionAllowedCondition && condition.Reason == policyv1.SyncFailedReason {
			return &evictionBlock{permanent: true, message: fmt.Sprintf("blocked by PodDisruptionBudget %s, whose status cannot be computed (%s): correct or delete it", name, condition.Message)}
		}
	}
	if status.ExpectedPods > 0 && status.DesiredHealthy >= status.ExpectedPods {
		return &evictionBlock{permanent: true, message: fmt.Sprintf(
			phraseBudget+" %d of %d Pods healthy, so it never allows a disruption: scale up its Pods, or relax or delete it",
			budget.Name, status.DesiredHealthy, status.ExpectedPods)}
	}
	return &evictionBlock{message: fmt.Sprintf(phraseBudget+" %s and has %d: repair its Pods, give them a Node, or relax it",
		budget.Name, plan.Pluralize(int(status.DesiredHealthy), "healthy Pod", "healthy Pods"), status.CurrentHealthy)}
}
