// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// maxEvictionsPerPlan limits the evictions of one plan: each is a request, and the budgets are read again
	// before the next ones.
	maxEvictionsPerPlan = 50

	// unreachableGracePeriodSeconds is the grace period of Pods on a Node whose kubelet does not answer:
	// nothing there would use more.
	unreachableGracePeriodSeconds int64 = 1
)

var podKind = corev1.SchemeGroupVersion.WithKind("Pod")

// drainNode cordons the Node and evicts its Pods. It is done when that is complete or not wanted.
func drainNode(s state) (decided plan.Decision, done bool) {
	node := s.Node.Value
	if !s.needsNodeCleanup || s.drain.over || s.Node.OK() && node == nil {
		return decided, true
	}
	switch held := holdDrain(s); {
	case held != nil:
		return *held, false
	case !s.Node.OK():
		return waitForRead(s, s.drain, "the Node of the Machine cannot be read: "+s.Node.Err), false
	case !node.Spec.Unschedulable:
		return plan.Act(s.drain.reason, fmt.Sprintf("cordoning Node %s before draining it", node.Name), cordon(s, node)), false
	}
	pods, problem := readPods(s)
	if problem != nil {
		return *problem, false
	}
	pods.allowOutage(s)
	pods.spareLastDNS(s)
	switch offered := podToStop(s, pods.blocked); {
	case pods.remaining() == 0:
		return decided, true
	case len(pods.evict)+len(pods.stop) > 0:
		decided = plan.Act(s.drain.reason, pods.message(s), append(evictions(s, pods.evict), stops(s, pods.stop)...)...)
	case pods.needsAction() && s.drain.deadline.IsZero(), drainsForCare(s) && offered.Name != "":
		decided = plan.Block(s.drain.reason, pods.message(s)).ForSubject(offered)
	default:
		decided = plan.Wait(s.drain.reason, pods.message(s)).ForSubject(offered)
	}
	return recheckStep(s, s.drain, decided), false
}

// readPods returns a decision if the Pods or their rules cannot be read.
func readPods(s state) (classifiedPods, *plan.Decision) {
	switch {
	case !s.Drain.OK():
		return classifiedPods{}, new(waitForRead(s, s.drain, s.Drain.Err))
	case s.Drain.Value == nil:
		return classifiedPods{}, new(waitForRead(s, s.drain, fmt.Sprintf("the Pods on Node %s have not been read yet", s.Node.Value.Name)))
	}
	pods, err := classifyPods(s)
	if err != nil {
		return pods, new(plan.Block(s.drain.reason, err.Error()).RecheckAt(s.drain.deadline))
	}
	return pods, nil
}

func cordon(s state, node *corev1.Node) plan.Patch {
	if !s.deleting {
		return cordonForUpdate(s, node)
	}
	return plan.Patch{Ref: nodeRef(s, node), Reason: machineDeleted, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(node.UID)},
		{Op: "add", Path: "/spec/unschedulable", Value: true},
	}}
}

// evictions starts after the Pod whose eviction failed last. The first failure ends a list of actions, so
// otherwise one Pod that cannot be evicted would block all others behind it.
func evictions(s state, pods []*corev1.Pod) []plan.Action {
	var grace *int64
	if nodeUnreachable(s.Node.Value) {
		seconds := unreachableGracePeriodSeconds
		grace = &seconds
	}
	actions := make([]plan.Action, 0, len(pods))
	first := 0
	for i, pod := range pods {
		ref := plan.RefTo(podKind, pod)
		ref.Cluster = clusterKey(s)
		evict := plan.Evict{Ref: ref, GracePeriodSeconds: grace, Reason: fmt.Sprintf("Node %s is being drained", s.Node.Value.Name)}
		if s.LastFailure.Of(evict) {
			first = i + 1
		}
		actions = append(actions, evict)
	}
	actions = slices.Concat(actions[first:], actions[:first])
	return actions[:min(len(actions), maxEvictionsPerPlan)]
}

// nodeUnreachable reports whether the Node's kubelet has not reported for some time.
func nodeUnreachable(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	}) || slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeUnreachable })
}
