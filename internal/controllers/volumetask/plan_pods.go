// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// steadyFor is how long the Pods must stay ready before the old data goes. A database can pass its probe, and then abort.
const steadyFor = 30 * time.Second

// podsToReturn leaves out Jobs, and Pods that did not work before, except in a restore, which should be their cure.
func (s *state) podsToReturn() int {
	pods := slices.DeleteFunc(slices.Clone(s.users), isBatch)
	if !s.isRestore() {
		return max(len(where(pods, serves)), min(1, len(where(pods, s.mayHaveWorked))))
	}
	return min(1, len(where(pods, func(pod *corev1.Pod) bool {
		return !slices.ContainsFunc(volumes.ClaimNames(pod), func(name string) bool {
			claim := named(s.live.Claims, name)
			return claim == nil && !s.covers(name) || s.isStranded(claim)
		})
	})))
}

// stopPods returns nil without Pods. If a user has given their data up, or their containers have ended, it does not wait for a silent Node.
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

// readyPods returns the Pods that have returned on a Node, or with an empty name on any. The records of earlier versions count Jobs too.
func (s *state) readyPods(node string) (ready []*corev1.Pod) {
	for i := range s.live.Pods {
		pod := &s.live.Pods[i]
		onNode := node == "" || node == pod.Spec.NodeName
		counts := s.record.Hold == 0 || !isBatch(pod)
		if !s.uses(pod) || !onNode || !counts {
			continue
		}
		isReached := !s.switches() || s.cutOff(pod.Spec.NodeName) == ""
		if serves(pod) && s.isReady(pod.Spec.NodeName) && isReached || completedAfter(pod, s.record.Stopped) {
			ready = append(ready, pod)
		}
	}
	return ready
}

// completedAfter is for Pods that run once. A Pod that was stopped also succeeds, before it disappears.
func completedAfter(pod *corev1.Pod, since time.Time) bool {
	return pod.Status.Phase == corev1.PodSucceeded && pod.DeletionTimestamp == nil && lifecycle.Created(pod).After(since.Add(-time.Second))
}

func (s *state) awaitPods(node string) *plan.Decision {
	ready, awaited := s.readyPods(node), "a Pod of the claim, which does not exist"
	if len(ready) >= s.record.Pods {
		return nil
	}
	for _, pod := range where(s.users, func(pod *corev1.Pod) bool { return !slices.Contains(ready, pod) }) {
		awaited = "Pod " + pod.Name
		if cause := s.whyUnready(pod); cause != "" {
			awaited += " (" + cause + ")"
			break
		}
	}
	return s.wait("waiting on Node %s for %s", node, awaited)
}

// awaitSteady follows awaitPods. It notices a restart between two reads too.
func (s *state) awaitSteady() *plan.Decision {
	if s.record.Pods == 0 {
		return nil
	}
	var parts []string
	for _, pod := range s.readyPods(s.record.Target.Node) {
		since := slices.DeleteFunc(slices.Clone(pod.Status.Conditions), func(c corev1.PodCondition) bool { return c.Type != corev1.PodReady })
		parts = append(parts, fmt.Sprint(pod.UID, restartsOf(pod), append(since, corev1.PodCondition{})[0].LastTransitionTime.Unix()))
	}
	slices.Sort(parts)
	if proof := fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(parts, " ")))); proof != s.record.Proof || s.record.Ready.After(s.Now) {
		s.record.Proof, s.record.Ready = proof, s.now()
		return s.save("its Pods are ready")
	}
	if s.Now.Sub(s.record.Ready) < steadyFor {
		waiting := s.wait("the Pods are ready on Node %s, and must stay so for %s", s.record.Target.Node, steadyFor)
		return new(waiting.RecheckAt(s.record.Ready.Add(steadyFor)))
	}
	return nil
}

func restartsOf(pod *corev1.Pod) (count int32) {
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		count += container.RestartCount
	}
	return count
}
