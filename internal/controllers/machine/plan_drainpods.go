// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
)

// classifiedPods are the Pods on a Node by their state.
type classifiedPods struct {
	// evict are to be evicted now.
	evict []*corev1.Pod
	// stop are to be deleted now, in spite of their budgets.
	stop []*corev1.Pod
	// deleting are already being deleted.
	deleting []*corev1.Pod
	// blocked must not be evicted now.
	blocked []blockedPod
	// completing run until they end by themselves.
	completing []*corev1.Pod
	// nextBatches are evicted after all others, and completingLater are awaited then.
	nextBatches, completingLater []*corev1.Pod
	// skipped stay on the Node.
	skipped []*corev1.Pod
}

func (p classifiedPods) remaining() int {
	return len(p.evict) + len(p.stop) + len(p.deleting) + len(p.blocked) + len(p.completing) + len(p.nextBatches) + len(p.completingLater)
}

// needsAction reports whether draining makes no progress until somebody acts.
func (p classifiedPods) needsAction() bool {
	return len(p.evict)+len(p.deleting)+len(p.completing) == 0 &&
		!slices.ContainsFunc(p.blocked, func(h blockedPod) bool { return !h.cause.permanent })
}

// classifyPods returns an error for an invalid rule.
func classifyPods(s state, staying ...*corev1.Pod) (classifiedPods, error) {
	var all classifiedPods
	rules, err := matchingRules(s)
	if err != nil {
		return all, err
	}
	pods := slices.SortedFunc(pointers(s.Drain.Value.Pods), func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	type candidate struct {
		pod    *corev1.Pod
		order  int32
		evicts bool
	}
	var remaining []candidate
	for _, pod := range pods {
		behavior, order := drainBehavior(pod, rules, s.Drain.Value.Namespaces)
		switch {
		case behavior == clusterv1.MachineDrainRuleDrainBehaviorSkip, runsUpdate(s, pod), slices.Contains(staying, pod):
			all.skipped = append(all.skipped, pod)
		case (pod.DeletionTimestamp != nil || behavior != clusterv1.MachineDrainRuleDrainBehaviorDrain) && lostWithHost(s, pod):
			// No kubelet would report its end.
		case !presumedTerminated(s, pod):
			remaining = append(remaining, candidate{pod, order, behavior == clusterv1.MachineDrainRuleDrainBehaviorDrain})
		}
	}
	if len(remaining) == 0 {
		return all, nil
	}
	batch := slices.MinFunc(remaining, func(a, b candidate) int { return cmp.Compare(a.order, b.order) }).order
	budgets := drains.NewBudgets(s.Drain.Value.Budgets)
	for _, each := range remaining {
		switch {
		case each.pod.DeletionTimestamp != nil:
			all.deleting = append(all.deleting, each.pod)
		case each.order != batch && !each.evicts:
			all.completingLater = append(all.completingLater, each.pod)
		case each.order != batch:
			all.nextBatches = append(all.nextBatches, each.pod)
		case !each.evicts:
			all.completing = append(all.completing, each.pod)
		default:
			switch cause := reserve(budgets, each.pod); {
			case cause == nil:
				all.evict = append(all.evict, each.pod)
			case staysWithVolume(s, each.pod, *cause), lostWithHost(s, each.pod):
				return classifyPods(s, append(staying, each.pod)...) // its batch may be complete now
			default:
				all.blocked = append(all.blocked, blockedPod{each.pod, *cause})
			}
		}
	}
	return all, nil
}

// presumedTerminated reports whether a Pod on an unreachable Node has exceeded its grace
// period.
func presumedTerminated(s state, pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil && nodeUnreachable(s.Node.Value) &&
		s.Now.After(pod.DeletionTimestamp.Add(time.Duration(unreachableGracePeriodSeconds)*time.Second))
}

func pointers[T any](list []T) func(func(*T) bool) {
	return func(yield func(*T) bool) {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}
