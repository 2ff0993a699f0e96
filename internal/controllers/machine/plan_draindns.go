// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// dnsStartLimit is how long the last serving Pod of DNS waits for a new one. A budget would wait without end on the only Node.
const dnsStartLimit = time.Minute

// spareLastDNS delays the eviction of the last Pod that serves DNS while another may soon serve.
func (p *classifiedPods) spareLastDNS(s state) {
	at := slices.IndexFunc(p.evict, addons.ServesDNS)
	if at < 0 || nodeUnreachable(s.Node.Value) {
		return
	}
	last, comes, leaves, others := p.evict[at], false, false, 0
	for pod := range pointers(s.Drain.Value.DNS) {
		switch {
		case pod.Name == last.Name || podTerminal(pod):
		case pod.DeletionTimestamp != nil:
			leaves = leaves || s.Now.Before(pod.DeletionTimestamp.Time)
		case slices.ContainsFunc(p.evict, func(evicted *corev1.Pod) bool { return evicted.UID == pod.UID }):
			comes = true
		case addons.ServesDNS(pod):
			return
		default:
			others++
			comes = comes || s.Now.Sub(lifecycle.Created(pod).Time).Abs() < dnsStartLimit && !drains.IsUnschedulable(pod)
		}
	}
	if comes || leaves && others == 0 { // the successor of a deleted Pod may not exist yet
		p.evict = slices.Delete(p.evict, at, at+1)
		p.blocked = append(p.blocked, blockedPod{last, evictionBlock{brief: true, message: "the last one that serves DNS; it waits up to a minute for another"}})
	}
}
