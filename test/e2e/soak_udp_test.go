// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/testhosts"
)

// soakWithoutUDP are the rows in which a firewall passes only TCP to one host.
var soakWithoutUDP = []soakStep{
	{name: "no-udp@", since: 361, do: (*soak).loseUDP, end: (*soak).passUDP, cause: "HOST.*UDP port"},
	{name: "worker-without-udp", since: 361, do: (*soak).joinWithoutUDP, changesMachines: true},
}

// dropUDP uses the router of rented hosts. The others have none, so their rule is on the host, where the trial before a join cannot see it.
func (s *soak) dropUDP(host *testhosts.Host) {
	if s.rented {
		s.must(host.DropUDP(s.t.Context()))
		return
	}
	s.on(host, `nft 'add table ip provider; add chain ip provider in { type filter hook prerouting priority raw; }
add rule ip provider in iifname eth0 meta l4proto udp drop'`)
}

func (s *soak) passUDP(host *testhosts.Host) {
	if s.rented {
		s.must(host.PassUDP(s.t.Context()))
		return
	}
	s.on(host, "nft delete table ip provider")
}

// loseUDP waits until only that Node takes no new Pods. All must be Ready, or health checks would begin to count.
func (s *soak) loseUDP(host *testhosts.Host) {
	s.dropUDP(host)
	s.poll(beforeEviction, "the only Node without a network is "+host.Name, func() string {
		nodes := &corev1.NodeList{}
		if err := s.w.api.List(s.t.Context(), nodes); err != nil {
			return err.Error()
		}
		var excluded []string
		for _, node := range nodes.Items {
			if !isReady(node) {
				return node.Name + " is not Ready"
			}
			if slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == corev1.TaintNodeNetworkUnavailable }) {
				excluded = append(excluded, node.Name)
			}
		}
		return unless(strings.Join(excluded, " "), host.Name)
	})
}

// joinWithoutUDP adds the first worker, opens the firewall as slipway why says, and removes the worker again.
func (s *soak) joinWithoutUDP(*testhosts.Host) {
	if s.w.workers(s.t) > 0 {
		s.toggleWorker(nil)
	}
	host := s.addHost()
	s.dropUDP(host)
	if file, ok := s.cluster.(*fromFile); ok {
		file.editWorkers(1)
		file.file.apply()
	} else {
		s.cluster.setWorkers(1)
	}
	s.poll(creationTimeout, "why names the closed port", func() string {
		if causes := s.why().causes(); !strings.Contains(causes, "UDP port") || !strings.Contains(causes, host.Name) {
			return "it reports: " + causes
		}
		return ""
	})
	logf(s.t, "%s", s.slipway("why", "cluster/prod").stdout)
	node := &corev1.Node{}
	s.must(client.IgnoreNotFound(s.w.api.Get(s.t.Context(), client.ObjectKey{Name: host.Name}, node)))
	if isReady(*node) {
		s.t.Errorf("Node %s is Ready, so it would take all new Pods", host.Name)
	}
	if s.rented {
		s.on(host, "test ! -e /var/lib/slipway/host/settings.json") // the installation has not begun
	}
	since := time.Now()
	s.poll(reportTimeout, "the application serves", func() string { return s.client.problem(since) })
	s.passUDP(host)
	s.waitForCluster(s.w.key, 3, 1)
	s.toggleWorker(nil)
}
