// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// afterGrace is how long a Pod may still write after the end of its grace period.
const afterGrace = time.Minute

// getsEarlySuccessor is true for a Pod that its owner replaces while it still runs, as a ReplicaSet does whatever its Deployment's strategy.
func getsEarlySuccessor(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner != nil && pod.GenerateName != "" && owner.Kind != "StatefulSet" && owner.Kind != "DaemonSet"
}

// terminates is false for a Pod that is overdue, whose kubelet may never end it.
func (s *state) terminates(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil && pod.Spec.NodeName == s.record.Source.Node && s.Now.Sub(pod.DeletionTimestamp.Time) < afterGrace
}

// holdSeconds outlasts the grace period of a Pod with an early successor, even if that begins just before the next hold is due.
func (s *state) holdSeconds() int64 {
	const longestGrace = 1 << 20
	seconds := int64(holdFor / time.Second)
	for _, pod := range s.users {
		grace := ptr.Deref(pod.Spec.TerminationGracePeriodSeconds, 0)
		if pod.DeletionTimestamp != nil {
			grace = min(grace, int64(pod.DeletionTimestamp.Sub(s.Now)/time.Second))
		}
		if isPlaced(pod) && getsEarlySuccessor(pod) {
			seconds = max(seconds, min(grace, longestGrace)+int64(afterGrace/time.Second))
		}
	}
	return seconds
}

// lastsTooLong is true for a hold with the time of a grace period that is over.
func (s *state) lastsTooLong(hold *corev1.Pod) bool {
	usual := int64(holdFor / time.Second)
	return ptr.Deref(hold.Spec.ActiveDeadlineSeconds, 0) > usual && s.holdSeconds() == usual
}

// awaitOldWriter returns nil unless only a hold, or the lack of a volume, keeps a successor from writing beside a Pod that terminates. A Node
// that is not ready gets only some minutes, because the restore of its volumes waits for the task.
func (s *state) awaitOldWriter() *plan.Decision {
	holds := slices.ContainsFunc(s.live.Holds, func(hold corev1.Pod) bool { return !hasEnded(&hold) && hold.DeletionTimestamp == nil })
	detached := s.record.Hold == 0 && s.isReady(s.record.Source.Node) &&
		slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool { return s.liveVolume(v) == nil })
	for _, pod := range s.users {
		successorIsHeld := (holds || detached) && s.terminates(pod) && getsEarlySuccessor(pod)
		if successorIsHeld && (s.isReady(pod.Spec.NodeName) || s.age() < startTimeout) {
			return s.wait("waiting for the end of Pod %s, so that its successor does not write beside it", pod.Name)
		}
	}
	return nil
}
