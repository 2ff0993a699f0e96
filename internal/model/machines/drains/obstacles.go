// SPDX-License-Identifier: Apache-2.0

package drains

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Drain is a drain after which the Node returns, before its start or at any later moment.
type Drain struct {
	Now  time.Time
	Node string
	// Leaving are the Pods that are still to be evicted, in their order. Completing are those whose end is awaited.
	Leaving, Completing []*corev1.Pod
	Budgets             []policyv1.PodDisruptionBudget
	// Around may be empty. The obstacles then include all Pods that would be one with the real value.
	Around Around
	// Pinned reports whether a Pod has a volume on this Node. Stays reports whether it may keep running if its eviction is refused.
	Pinned, Stays func(*corev1.Pod) bool
}

// Kind is the way in which an Obstacle ends.
type Kind int

const (
	// Lasting needs a user.
	Lasting Kind = iota
	// Brief ends when Pods or Nodes become ready.
	Brief
	// AwaitsCordon has a budget with an owner. Operators of databases give their primary one without room, and hand its role over when its
	// Node is cordoned.
	AwaitsCordon
	// AwaitsDrain is the Pod of an operator. Operators of storage remove its budget when the other Pods have left.
	AwaitsDrain
)

// Obstacle is a Pod that cannot leave.
type Obstacle struct {
	Pod  *corev1.Pod
	Kind Kind
	// Message names the cause and the fix.
	Message string
	// Since is when the budget of a Brief obstacle has allowed its last disruption; zero if that is unknown.
	Since time.Time
	// Unscheduled is true if another Pod of its budget has no Node, and Recovering if one is about to stop or to become ready.
	Unscheduled, Recovering bool
}

// settleTime covers the moment in which a StatefulSet has deleted a Pod and not created it again. Its budget then expects too few Pods.
const settleTime = 15 * time.Second

// Obstacles plays the drain through. Where it lacks knowledge, it assumes that a Pod can leave: a wrong obstacle would refuse a
// harmless drain, while a missed one shows when the drain has begun.
func (d Drain) Obstacles() (found []Obstacle) {
	budgets, places, guarded := NewBudgets(d.Budgets), newPlaces(d), map[*budget][]*corev1.Pod{}
	for _, pod := range d.Leaving {
		switch covering := budgets.covering(pod); {
		case len(covering) == 1:
			guarded[covering[0]] = append(guarded[covering[0]], pod)
		case len(covering) > 1 && !d.Stays(pod):
			if refusal := covering.Reserve(pod); refusal != nil {
				found = append(found, Obstacle{Pod: pod, Kind: places.lastingKind(pod, covering...), Message: refusal.Message})
			}
		}
	}
	for _, b := range budgets {
		if len(guarded[b]) > 0 {
			found = append(found, d.obstaclesOf(b, guarded[b], places)...)
		}
	}
	for _, pod := range d.Completing {
		if pod.Spec.RestartPolicy == corev1.RestartPolicyAlways && metav1.GetControllerOf(pod) != nil && !hasOperator(pod) {
			found = append(found, Obstacle{Pod: pod, Message: "a label or a MachineDrainRule waits for its completion, " +
				"which restartPolicy Always prevents: remove that label, or change the rule"})
		}
	}
	return found
}

// obstaclesOf counts the disruptions that a budget has now, and the most that it can have while this Node is away.
func (d Drain) obstaclesOf(b *budget, pods []*corev1.Pod, places *places) (found []Obstacle) {
	status, stranded := b.Status, ""
	now, ever, healthy := status.DisruptionsAllowed, max(status.ExpectedPods, status.CurrentHealthy)-status.DesiredHealthy, status.CurrentHealthy
	leave := func(pod *corev1.Pod) (movesNow bool) {
		place := places.take(pod)
		if place.refusal != "" {
			ever, stranded = ever-1, place.refusal
		}
		return place == (placement{})
	}
	unscheduled, recovering := d.othersOf(b)
	for _, pod := range unscheduled {
		leave(pod)
	}
	for _, pod := range pods {
		if b.ignores(pod) && leave(pod) {
			healthy++ // its successor may work
			now = max(now, healthy-status.DesiredHealthy)
		}
	}
	for _, pod := range slices.DeleteFunc(slices.Clone(pods), b.ignores) {
		if now > 0 && !b.isOutdated() {
			if !leave(pod) {
				now--
			}
			continue
		}
		refusal := b.refusal()
		obstacle := Obstacle{Pod: pod, Kind: Brief, Message: refusal.Message, Unscheduled: len(unscheduled) > 0, Recovering: recovering}
		switch {
		case d.Stays(pod):
			continue
		case refusal.Permanent && d.Now.Sub(refusal.Since).Abs() >= settleTime:
			obstacle.Kind = places.lastingKind(pod, b)
		case !refusal.Permanent && !b.isOutdated() && ever <= 0 && stranded != "":
			obstacle.Kind = places.lastingKind(pod, b)
			obstacle.Message = fmt.Sprintf("PodDisruptionBudget %s/%s needs %s, and %s; or relax the budget",
				b.Namespace, b.Name, plan.Pluralize(int(status.DesiredHealthy), "healthy Pod", "healthy Pods"), stranded)
		case status.DisruptionsAllowed > 0 && !b.isOutdated():
			obstacle.Message = fmt.Sprintf("PodDisruptionBudget %s/%s needs more Pods on other Nodes first: repair those Nodes or Pods, or relax the budget",
				b.Namespace, b.Name)
		case !conditions.PodReady(pod) && !refusal.Permanent && !b.isOutdated():
			obstacle.Message += " with unhealthyPodEvictionPolicy: AlwaysAllow"
			fallthrough
		default:
			obstacle.Since = refusal.Since
		}
		found = append(found, obstacle)
	}
	return found
}

// othersOf looks at the Pods of a budget that do not serve.
func (d Drain) othersOf(b *budget) (unscheduled []*corev1.Pod, recovering bool) {
	for i := range d.Around.Pods {
		switch pod := &d.Around.Pods[i]; {
		case !b.covers(pod) || hasEnded(pod):
		case pod.DeletionTimestamp != nil:
			recovering = true
		case pod.Spec.NodeName == "":
			unscheduled, recovering = append(unscheduled, pod), recovering || !IsUnschedulable(pod)
		case pod.Spec.NodeName != d.Node && !conditions.PodReady(pod):
			recovering = true
		}
	}
	return unscheduled, recovering
}

// IsUnschedulable reports whether the scheduler has found no Node for a Pod.
func IsUnschedulable(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Reason == corev1.PodReasonUnschedulable })
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// hasOperator reports whether the controller of a Pod is not one of Kubernetes.
func hasOperator(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner != nil && !slices.Contains([]string{"v1", "apps/v1", "batch/v1"}, owner.APIVersion)
}

// Repeats reports whether a drain would meet the same end as one that was given up with this Fingerprint.
func (d Drain) Repeats(fingerprint string) bool {
	alone := d
	alone.Around = Around{}
	return fingerprint == d.Fingerprint() && len(alone.Obstacles()) > 0
}

// Fingerprint changes with the other Nodes, the budgets, and the templates of the Pods that these cover.
func (d Drain) Fingerprint() string {
	var lines []string
	for i := range d.Around.Nodes {
		if node := &d.Around.Nodes[i]; node.Name != d.Node {
			lines = append(lines, fmt.Sprint(node.Name, node.Labels, node.Spec.Unschedulable, len(node.Spec.Taints), conditions.NodeReady(node)))
		}
	}
	for _, b := range NewBudgets(d.Budgets) {
		lines = append(lines, fmt.Sprint(b.Namespace, "/", b.Name, b.UID, b.Generation))
		for i := range d.Around.Pods {
			if pod := &d.Around.Pods[i]; b.covers(pod) {
				lines = append(lines, pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]+pod.Labels[appsv1.ControllerRevisionHashLabelKey])
			}
		}
	}
	slices.Sort(lines)
	hash := fnv.New32a()
	_, _ = fmt.Fprint(hash, slices.Compact(lines))
	return fmt.Sprintf("%08x", hash.Sum32())
}
