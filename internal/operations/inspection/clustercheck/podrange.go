// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// checkPodRange finds a Pod network that ignores the Cluster's range, on which the rules of kube-proxy and of the hosts' firewalls rely.
// With other providers, Pods may have addresses of the cloud's network by design.
func (r *run) checkPodRange() Result {
	result, blocks := passed("a Pod runs on each Ready node"), fixed.Network(r.cluster).Pods.CIDRBlocks
	if len(blocks) == 0 || features.OfOtherProvider(r.cluster.Spec.InfrastructureRef.Kind) {
		return result
	}
	for _, pod := range r.pods {
		address, err := netip.ParseAddr(pod.Status.PodIP)
		if err != nil || slices.ContainsFunc(blocks, func(block string) bool {
			prefix, _ := netip.ParsePrefix(block) // the zero value contains no address
			return prefix.Contains(address)
		}) {
			continue
		}
		ranges := strings.Join(blocks, ", ")
		return Result{
			Status:  Warning,
			Message: fmt.Sprintf("a Pod on %s has the address %s, outside the Cluster's range %s", pod.Spec.NodeName, address, ranges),
			Advice: "Firewall rules admit only that range, and another one may hide your hosts. Give it to your Pod network, for Cilium with " +
				"ipam.mode=kubernetes, and restart the Pods. See docs/concepts/pod-network.md.",
		}
	}
	return result
}
