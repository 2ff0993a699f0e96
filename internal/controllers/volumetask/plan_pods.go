// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// checkBudgets returns nil if all Pods may stop together, and notes in the record whether that breaks a budget.
func (s *state) checkBudgets() *plan.Decision {
	if s.record.Forced = s.isRestore(); s.isRestore() || !s.stopsPods() {
		return nil
	}
	byPolicy := s.isBackup() || s.Task.Labels[volumetasks.CreatorLabel] == volumetasks.ByPolicy
	for _, budget := range s.live.Budgets {
		pods, status := where(s.users, func(pod *corev1.Pod) bool { return serves(pod) && selects(budget.Spec.Selector, pod) }), budget.Status
		never := int(status.ExpectedPods-status.DesiredHealthy) < len(pods)
		switch current := status.ObservedGeneration >= budget.Generation; {
		case len(pods) == 0, current && int(status.DisruptionsAllowed) >= len(pods):
		case !current || !never || status.CurrentHealthy < status.ExpectedPods:
			if s.Now.Sub(cmp.Or(s.record.Since, lifecycle.Created(s.Task).Time)) > startTimeout+s.Job.Took {
				return s.block("PodDisruptionBudget %s does not allow the stop of Pod %s; repair its other Pods, or relax it", budget.Name, pods[0].Name)
			}
			return s.wait("waiting until PodDisruptionBudget %s allows the stop of Pod %s", budget.Name, pods[0].Name)
		case s.spec.AllowOutage || byPolicy && s.Policy != nil && s.Policy.Spec.AllowOutage:
			s.record.Forced = true
		default:
			return s.block("PodDisruptionBudget %s never allows the stop of Pod %s; accept a short outage with --allow-outage, "+
				"or for rollouts and backups with allowOutage in the VolumePolicy", budget.Name, pods[0].Name)
		}
	}
	return nil
}

// podsToReturn leaves out Pods that did not work before, except in a restore, which should be their cure.
func (s *state) podsToReturn() int {
	if !s.isRestore() {
		return len(where(s.users, serves))
	}
	return min(1, len(where(s.users, func(pod *corev1.Pod) bool {
		return !slices.ContainsFunc(volumes.ClaimNames(pod), func(name string) bool {
			claim := named(s.live.Claims, name)
			return claim == nil || s.isStranded(claim)
		})
	})))
}

// stopPods returns nil without Pods. If a user has given their data up, it does not wait for a silent Node.
func (s *state) stopPods(pods []*corev1.Pod, givenUp bool) *plan.Decision {
	const reason = "its volume is moved, saved or restored"
	if len(pods) == 0 {
		return nil
	}
	var actions []plan.Action
	for _, pod := range pods {
		switch lost := givenUp && !s.isReady(pod.Spec.NodeName); {
		case pod.DeletionTimestamp != nil && !lost:
		case serves(pod) && !s.record.Forced && !givenUp:
			actions = append(actions, plan.Evict{Ref: s.ref(podKind, pod), Reason: reason})
		default:
			actions = append(actions, plan.Delete{Ref: s.ref(podKind, pod), Immediately: lost, Takes: plan.Nothing, Reason: reason})
		}
	}
	message := "waiting for the end of Pod " + pods[0].Name
	return cmp.Or(s.act(message, actions...), s.wait("%s", message))
}

func (s *state) awaitPods(node string) *plan.Decision {
	ready, awaited := 0, "a Pod of the claim, which does not exist"
	for i := range s.live.Pods {
		switch pod := &s.live.Pods[i]; {
		case !s.uses(pod):
		case pod.Spec.NodeName == node && (serves(pod) && s.isReady(node) || completedAfter(pod, s.record.Stopped)):
			ready++
		case !hasEnded(pod):
			awaited = "Pod " + pod.Name
			for _, c := range pod.Status.Conditions {
				if c.Status == corev1.ConditionFalse && c.Message != "" && s.age() > 30*time.Second {
					awaited = fmt.Sprintf("Pod %s (%.300s)", pod.Name, c.Message)
				}
			}
		}
	}
	if ready >= s.record.Pods {
		return nil
	}
	return s.wait("waiting on Node %s for %s", node, awaited)
}

// completedAfter is for Jobs. A Pod that was stopped also succeeds, before it disappears.
func completedAfter(pod *corev1.Pod, since time.Time) bool {
	return pod.Status.Phase == corev1.PodSucceeded && pod.DeletionTimestamp == nil && lifecycle.Created(pod).After(since.Add(-time.Second))
}

// keptName is a Secret, because a Pod can have passwords, and in a namespace in which the users of the claim cannot change it.
func (s *state) keptName() types.NamespacedName {
	return types.NamespacedName{Namespace: metav1.NamespaceSystem, Name: "slipway-stopped-pods-" + s.id}
}

func (s *state) keptPods() map[string][]byte { return ptr.Deref(s.live.Kept, corev1.Secret{}).Data }

// keepBarePods saves the Pods without a controller before they stop.
func (s *state) keepBarePods() *plan.Decision {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.keptName().Namespace, Name: s.keptName().Name}, Data: map[string][]byte{}}
	for _, pod := range s.users {
		if isPlaced(pod) && metav1.GetControllerOfNoCopy(pod) == nil && pod.DeletionTimestamp == nil {
			next := &corev1.Pod{Spec: pod.Spec, ObjectMeta: metav1.ObjectMeta{
				Namespace: pod.Namespace, Name: pod.Name, Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences,
			}}
			next.APIVersion, next.Kind, next.Spec.NodeName, next.Spec.EphemeralContainers = "v1", podKind.Kind, "", nil
			secret.Data[pod.Name], _ = json.Marshal(next) // it was JSON before
		}
	}
	if maps.Copy(secret.Data, s.keptPods()); len(secret.Data) == len(s.keptPods()) {
		return nil
	}
	return s.act("", plan.Apply{Object: plan.Intent(secretKind, secret), MayCreate: true, Cluster: s.clusterKey(),
		Reason: "no controller would start these Pods again"})
}

func (s *state) startBarePods() *plan.Decision {
	for _, name := range slices.Sorted(maps.Keys(s.keptPods())) {
		next := &unstructured.Unstructured{}
		create := plan.Create{Object: next, Cluster: s.clusterKey(), Reason: "it has no controller"}
		switch pod := named(s.live.Pods, name); {
		case next.UnmarshalJSON(s.keptPods()[name]) != nil:
		case pod == nil && s.age() < startTimeout || pod == nil && !s.LastFailure.Of(create):
			return s.act("", create)
		case pod != nil && pod.DeletionTimestamp != nil:
			return s.wait("waiting for the end of Pod %s", name)
		}
	}
	return nil
}

func (s *state) forgetBarePods() *plan.Decision {
	if s.live.Kept == nil {
		return nil
	}
	for name := range s.keptPods() {
		if pod := named(s.live.Pods, name); pod == nil || pod.DeletionTimestamp != nil {
			s.record.Problem = strings.TrimPrefix(fmt.Sprintf("%s; create the Pods in Secret %s again yourself", s.record.Problem, s.keptName()), "; ")
			return nil
		}
	}
	return s.act("", plan.Delete{Ref: s.ref(secretKind, s.live.Kept), Takes: plan.Nothing, Reason: "its Pods exist again", NoEvent: true})
}
