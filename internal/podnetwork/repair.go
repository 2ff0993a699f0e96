// SPDX-License-Identifier: Apache-2.0

package main

import "errors"

// repair restores the state that the host and the CNI plugins set up only once. Its errors do not keep the node from being ready, because
// the originals may be intact.
func (a *agent) repair(self node, result *reconcileResult) error {
	added, err := a.nodeRoutes.ensure(self.Addresses)
	if err != nil {
		return err
	}
	links, err := listLinks()
	if err != nil {
		return err
	}
	pods, err := localPods(a.resultsDir, links)
	if err != nil {
		return err
	}
	routes, err := currentRoutes()
	if err != nil {
		return err
	}
	repaired, problem := ensurePodLinks(pods, routes)
	if len(added)+len(repaired) > 0 {
		result.RouteChanges += len(added) + len(repaired)
		a.log.Warn("restored lost routes", "ofNode", added, "ofPods", repaired)
		if a.policies != nil {
			a.policies.wake() // it finds Pods by their routes
		}
	}
	for _, own := range self.PodCIDRs {
		v6 := own.Addr().Is6()
		changed, err := ensureHostPorts(v6, pods)
		problem = errors.Join(problem, err)
		if changed {
			result.FilterChanges++
		}
		switch on, err := keepForwarding(v6, self, links); {
		case err != nil:
			problem = errors.Join(problem, err)
		case !on && len(pods) > 0:
			result.Outage = podsCutOff + "the sysctl net.ipv6.conf.all.forwarding is 0"
		}
	}
	return problem
}
