// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// A hold is a Pod on the source whose anti-affinity keeps the scheduler from placing Pods of the claims there, the only Node that they
// fit. Its kubelet ends it after holdFor, so the application returns without the controllers. A deadline cannot be extended, so a task
// replaces its hold by the next one.
const holdFor, renewAfter = 90 * time.Second, 30 * time.Second

func (s *state) holdName(number int) string { return fmt.Sprintf("slipway-hold-%s-%d", s.id, number) }

// holdNumber returns nil unless a hold is in force.
func (s *state) holdNumber(number int) *corev1.Pod {
	if pod := named(s.live.Holds, s.holdName(number)); pod != nil && !hasEnded(pod) && pod.DeletionTimestamp == nil {
		return pod
	}
	return nil
}

// checkHold fails a task whose Pods may have run since the stop. The record names a further hold only after it was seen beside the last.
func (s *state) checkHold() *plan.Decision {
	stopping := s.record.Step == volumetasks.Stopping
	switch hold, pod := named(s.live.Holds, s.holdName(s.record.Hold)), s.intruder(); {
	case stopping && hold == nil: // keepHold creates it
	case stopping && hold.Status.StartTime == nil && !s.sourceIsReady():
		return s.leaveHold()
	case stopping && hasEnded(hold) && hold.Status.Reason != "DeadlineExceeded":
		return s.withoutHold(s.switches(), "refuses further Pods: "+hold.Status.Message)
	case stopping && hold.Status.StartTime == nil && s.age() > time.Minute:
		return s.withoutHold(s.isRestore(), "does not start Pods; check its kubelet")
	case s.holdNumber(s.record.Hold) == nil:
		return s.fail("its Pods were free to return before it had finished, as after an absence of the controllers; try again")
	case pod != nil && !stopping:
		return s.fail("Pod %s has started on the old data meanwhile; try again", pod.Name)
	}
	return nil
}

// withoutHold lets data leave a Node in trouble, on which its Pods would not start again anyway.
func (s *state) withoutHold(continues bool, cause string) *plan.Decision {
	if !continues {
		return s.fail("Node %s %s", s.record.Source.Node, cause)
	}
	s.record.Hold = 0
	s.record.Warning = records.Short(fmt.Sprintf("its Pods need the controllers for their start, because Node %s %s", s.record.Source.Node, cause))
	return s.save("its source accepts no hold")
}

// keepHold returns nil if the present hold lasts for a while, or if the task needs none.
func (s *state) keepHold() *plan.Decision {
	switch present := s.record.Hold; {
	case present == 0:
		return nil
	case s.holdNumber(present) == nil:
		return s.createHold(present)
	case s.holdNumber(present).Status.StartTime == nil: // only then does the deadline run
		return s.wait("waiting until Node %s accepts Pod %s", s.record.Source.Node, s.holdName(present))
	case s.Now.Sub(s.record.Held).Abs() < renewAfter && !s.lastsTooLong(s.holdNumber(present)):
		return s.deleteHolds(func(name string) bool { return name != s.holdName(present) && name != s.holdName(present+1) })
	case named(s.live.Holds, s.holdName(present+1)) == nil:
		return s.createHold(present + 1)
	case s.holdNumber(present+1) == nil || s.holdNumber(present+1).Status.StartTime == nil:
		return nil
	}
	s.record.Hold, s.record.Held = s.record.Hold+1, s.now()
	return s.save("its Pods have a new hold")
}

// releaseHolds leaves the holds while they keep a second writer away.
func (s *state) releaseHolds() *plan.Decision {
	return s.deleteHolds(func(string) bool { return s.awaitOldWriter() == nil })
}

func (s *state) deleteHolds(matches func(name string) bool) *plan.Decision {
	var actions []plan.Action
	for i := range s.live.Holds {
		if pod := &s.live.Holds[i]; matches(pod.Name) && pod.DeletionTimestamp == nil {
			actions = append(actions, plan.Delete{Ref: s.ref(podKind, pod), Immediately: true, Takes: plan.Nothing, Reason: "the hold has ended", NoEvent: true})
		}
	}
	return s.act("", actions...)
}

// createHold asks for a Pod that meets the strictest Pod Security level. It holds even if it cannot start.
func (s *state) createHold(number int) *plan.Decision {
	seconds := s.holdSeconds()
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: s.holdName(number), Labels: map[string]string{volumetasks.HoldLabel: s.id}},
		Spec: corev1.PodSpec{
			NodeName: s.record.Source.Node, ActiveDeadlineSeconds: &seconds, TerminationGracePeriodSeconds: new(int64(0)), RestartPolicy: corev1.RestartPolicyAlways,
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false), Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
			Affinity: &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
				TopologyKey: corev1.LabelHostname, Namespaces: []string{path.Dir(s.spec.Claim)}, LabelSelector: s.heldPods(),
			}}}},
			Containers: []corev1.Container{{
				Name: "hold", Image: manifests.BusyboxImage, ImagePullPolicy: corev1.PullNever, Command: []string{"sleep", fmt.Sprint(2 * seconds)},
				SecurityContext: &corev1.SecurityContext{
					RunAsUser: new(int64(65534)), RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
					Capabilities:   &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
					SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
				},
			}},
		},
	}
	// A task that is lost with its management cluster leaves its holds, which then go with its copies.
	for _, v := range s.record.Volumes {
		if keeper := s.keeper(v, oldCopy); keeper != nil {
			pod.OwnerReferences = append(pod.OwnerReferences, metav1.OwnerReference{APIVersion: "v1", Kind: volumeKind.Kind, Name: keeper.Name, UID: keeper.UID})
		}
	}
	// The scheduler would preempt a hold with a lower priority.
	if len(s.users) > 0 {
		priority := func(p *corev1.Pod) int32 { return ptr.Deref(p.Spec.Priority, 0) }
		highest := slices.MaxFunc(s.users, func(a, b *corev1.Pod) int { return cmp.Compare(priority(a), priority(b)) })
		pod.Spec.PriorityClassName = highest.Spec.PriorityClassName
	}
	return s.act("", plan.Create{Object: plan.Intent(podKind, pod), Cluster: s.clusterKey(), Reason: "no Pod of the claim may start during the stop"})
}

// heldPods selects all Pods of the namespace, because any new one can have the claim. It spares the other Pods of StatefulSets and the other
// Deployments, whose successors have the volumes that they have now.
func (s *state) heldPods() *metav1.LabelSelector {
	selector := &metav1.LabelSelector{}
	for _, key := range []string{appsv1.StatefulSetPodNameLabel, appsv1.DefaultDeploymentUniqueLabelKey} {
		var spared []string
		for i := range s.live.Pods {
			if value := s.live.Pods[i].Labels[key]; value != "" && !s.uses(&s.live.Pods[i]) {
				spared = append(spared, value)
			}
		}
		spared = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(spared))), func(value string) bool {
			return slices.ContainsFunc(s.users, func(pod *corev1.Pod) bool { return pod.Labels[key] == value })
		})
		if len(spared) > 0 {
			selector.MatchExpressions = append(selector.MatchExpressions,
				metav1.LabelSelectorRequirement{Key: key, Operator: metav1.LabelSelectorOpNotIn, Values: spared})
		}
	}
	return selector
}

// intruder returns a Pod of the claims that has got a Node in spite of the hold; nil if there is none.
func (s *state) intruder() *corev1.Pod {
	for i := range s.live.Pods {
		pod := &s.live.Pods[i]
		if !s.uses(pod) || !isPlaced(pod) {
			continue
		}
		createdDuringHold := pod.DeletionTimestamp == nil && s.followsHold(pod)
		if !hasEnded(pod) || createdDuringHold {
			return pod
		}
	}
	return nil
}

// followsHold compares two times of the workload cluster's clock.
func (s *state) followsHold(pod *corev1.Pod) bool {
	hold := s.holdNumber(s.record.Hold)
	return hold != nil && lifecycle.Created(pod).After(lifecycle.Created(hold).Time)
}

// mayBeDetached is true if the task can have deleted a PersistentVolume of its claims.
func (s *state) mayBeDetached() bool {
	return s.record.Detached || s.record.Hold == 0 && !s.record.Stopped.IsZero()
}
