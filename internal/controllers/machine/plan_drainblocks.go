// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// budgetPatience is the time for the other Pods of a budget to become ready, for example on the host that rebooted last.
const budgetPatience = 5 * time.Minute

// blockedPod is a Pod that must not be evicted now.
type blockedPod struct {
	pod   *corev1.Pod
	cause evictionBlock
}

// evictionBlock is the reason why Pods cannot be evicted. Messages group Pods by it.
type evictionBlock struct {
	// message, permanent and since are those of a drains.Refusal.
	message   string
	permanent bool
	since     time.Time
	// brief is true if the wait has a limit of its own, so that it needs no advice.
	brief bool
}

func reserve(budgets drains.Budgets, pod *corev1.Pod) *evictionBlock {
	if refusal := budgets.Reserve(pod); refusal != nil {
		return &evictionBlock{message: refusal.Message, permanent: refusal.Permanent, since: refusal.Since}
	}
	return nil
}

// lasts reports whether more waiting is unlikely to help.
func (b evictionBlock) lasts(s state) bool {
	return b.permanent || !s.drain.start.IsZero() && s.Now.Sub(s.drain.start) >= budgetPatience && s.Now.Sub(b.since).Abs() >= budgetPatience
}

func drainsForCare(s state) bool { return !s.deleting && careDrains(s.Machine) }

func usesLocalVolume(s state, pod *corev1.Pod) bool {
	return usesOneOf(volumes.Guarded(s.Machine), pod)
}

func usesOneOf(list []volumes.Volume, pod *corev1.Pod) bool {
	return slices.ContainsFunc(list, func(volume volumes.Volume) bool {
		namespace, claim, _ := strings.Cut(volume.Claim, "/")
		return !volume.Released && namespace == pod.Namespace && slices.Contains(volumes.ClaimNames(pod), claim)
	})
}

// staysWithVolume reports whether a Pod keeps running during an update in place, because a budget forbids its eviction and it cannot
// move. The budget may wait for another such Pod, which returns only after the update. A reboot or a maintenance would stop the Pod.
func staysWithVolume(s state, pod *corev1.Pod, block evictionBlock) bool {
	return !s.deleting && !drainsForCare(s) && block.lasts(s) && usesLocalVolume(s, pod)
}

// lostWithHost reports whether a deletion does not wait for a Pod. A silent Node alone may still run its Pods, so that needs the proof of
// the provider, or a user's consent to the loss of the Machine's volumes. For Pods without such a volume, the host must have failed too.
func lostWithHost(s state, pod *corev1.Pod) bool {
	if !s.deleting || s.infrastructure == nil || !nodeUnreachable(s.Node.Value) {
		return false
	}
	reported := s.infrastructure.Conditions()
	hostFailed := conditions.HasStatus(reported, hostsv1.HostHealthyCondition, metav1.ConditionFalse)
	return machines.Gone.Holds(reported) || volumes.Discarded(s.Machine) && (hostFailed || usesLocalVolume(s, pod))
}

// podToStop offers one Pod at a time, because several may be replicas of each other; the zero value for none. It never offers the last
// Pod of this program, without which nothing would continue.
func podToStop(s state, blocked []blockedPod) facts.Subject {
	at := slices.IndexFunc(blocked, func(each blockedPod) bool {
		return !each.cause.brief && each.cause.lasts(s) && !runsControllers(each.pod)
	})
	if at < 0 || !s.drain.deadline.IsZero() {
		return facts.Subject{}
	}
	return facts.Subject{Kind: podKind.Kind, Namespace: blocked[at].pod.Namespace, Name: blocked[at].pod.Name}
}

// waysOn returns the choices of a user whose drain waits.
func waysOn(s state, blocked []blockedPod, overdue bool) (ways []string) {
	if !s.drain.deadline.IsZero() {
		return []string{timeoutHint(s, s.drain)}
	}
	blocked = slices.DeleteFunc(slices.Clone(blocked), func(each blockedPod) bool { return each.cause.brief })
	if pod := podToStop(s, blocked); pod.Name != "" {
		ways = append(ways, drains.Offer(clusterKey(s), types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}))
	}
	switch {
	case drainsForCare(s) && len(ways) > 0:
		ways = append(ways, "to keep it running, run: "+s.care.EndCommand(clusterKey(s)))
	case overdue, len(blocked) > 0 && !drainsForCare(s): // without a drain, a host would stop under running Pods
		ways = append(ways, timeoutHint(s, s.drain))
	}
	return ways
}
