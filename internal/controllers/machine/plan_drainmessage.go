// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Clients of Cluster API, such as the end-to-end tests of providers, search the condition Deleting for these phrases.
const (
	phraseDeleting   = "deletionTimestamp set, but still not removed from the Node"
	phraseCompleting = "waiting for completion"
	phraseLater      = "After above Pods have been removed from the Node, the following Pods will be evicted: "
	phraseVolumes    = "Waiting for Node volumes to be detached"
)

const (
	// maxPodsNamed limits the Pod names per group in a message.
	maxPodsNamed = 3
	// overdueAfter is how long after its grace period a terminating Pod is reported as overdue.
	overdueAfter = time.Minute
)

// message lists the Pods that are left on the Node, and why.
func (p classifiedPods) message(s state) string {
	var parts []string
	part := func(pods []*corev1.Pod, why string) {
		if len(pods) > 0 {
			parts = append(parts, podsWith(pods, why))
		}
	}
	part(p.evict, "to be evicted now")
	part(p.stop, "to be stopped now, because a user allows the outage")
	overdue := func(pod *corev1.Pod) bool { return s.Now.After(pod.DeletionTimestamp.Add(overdueAfter)) }
	stale := slices.DeleteFunc(slices.Clone(p.deleting), func(pod *corev1.Pod) bool { return !overdue(pod) })
	part(slices.DeleteFunc(slices.Clone(p.deleting), overdue), phraseDeleting)
	part(stale, phraseDeleting+", and overdue: check the finalizers and the kubelet")
	var causes []evictionBlock
	byCause := map[evictionBlock][]*corev1.Pod{}
	for _, each := range p.blocked {
		if byCause[each.cause] == nil {
			causes = append(causes, each.cause)
		}
		byCause[each.cause] = append(byCause[each.cause], each.pod)
	}
	for _, cause := range causes {
		part(byCause[cause], cause.message)
	}
	part(p.completing, phraseCompleting+", as a label or a MachineDrainRule requires")
	if len(p.nextBatches) > 0 {
		parts = append(parts, phraseLater+podNames(p.nextBatches))
	}
	part(p.completingLater, "awaited later, until completed")
	ways := waysOn(s, p.blocked, len(stale) > 0)
	title := fmt.Sprintf("Pods that have to leave Node %s:", s.Node.Value.Name)
	if !s.deleting {
		// The progress of an update has one line for each Machine.
		return records.ShortBefore(title+" "+strings.Join(parts, "; "), strings.Join(slices.Insert(ways, 0, ""), "; "))
	}
	return title + "\n* " + strings.Join(append(parts, ways...), "\n* ")
}

func podsWith(pods []*corev1.Pod, why string) string {
	if len(pods) == 1 {
		return fmt.Sprintf("Pod %s: %s", podNames(pods), why)
	}
	return fmt.Sprintf("Pods %s: %s", podNames(pods), why)
}

// podNames names the user's Pods first, because the list is shortened.
func podNames(pods []*corev1.Pod) string {
	var names, system []string
	for _, pod := range pods {
		name := pod.Namespace + "/" + pod.Name
		if pod.Namespace == metav1.NamespaceSystem {
			system = append(system, name)
		} else {
			names = append(names, name)
		}
	}
	return plan.JoinFirst(append(names, system...), maxPodsNamed, ", ")
}
