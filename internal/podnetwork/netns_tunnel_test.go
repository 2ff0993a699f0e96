// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
)

const vx4, vx6 = "slipway-vx4", "slipway-vx6"

// TestNetnsTunnel has strict rp_filter everywhere. Node 3 is in another subnet, node 4 has a /32, and node 5 has only direct routes, as
// with an agent of v0.1.
func TestNetnsTunnel(t *testing.T) {
	s := newSite(t)
	for i, network := range [][2]int{{1, 24}, {1, 24}, {2, 24}, {1, 32}, {1, 24}} {
		s.add(i+1, network[0], network[1])
	}
	for n := 1; n <= 4; n++ {
		if got := s.runAgent(n); !strings.Contains(got, `"mtu": 1430`) {
			t.Errorf("new pods of node %d do not get the tunnel's MTU: %s", n, got)
		}
	}
	s.runAgent(5, "TUNNEL=never")
	s.connected(1, 3, vx4, vx6)
	s.connected(1, 4, vx4, "eth0")
	s.checkOtherSources()
	s.checkOnlyNodes()
	s.enforcePolicies()
	s.checkLargePackets()
	s.connected(1, 2, "eth0", "eth0")

	t.Log("the switch begins to drop the foreign sources of node 2")
	s.sh("router", `nft 'add table bridge port; add chain bridge port in { type filter hook prerouting priority 0; }
add rule bridge port in iifname n2 ip saddr != 192.168.1.2 drop; add rule bridge port in iifname n2 ip6 saddr fd10::/16 drop'`)
	s.runAgent(1) // saves the wait for the next round
	s.connected(1, 2, vx4, vx6)
	s.checkRestart()
	s.connected(1, 5, "eth0", "eth0")

	t.Log("node 2 loses its devices, as in a reboot")
	s.sh("n2", "ip link del %s; ip link del %s; nft flush ruleset", vx4, vx6)
	s.runAgent(2)
	s.connected(1, 2, vx4, vx6)
	s.checkSettings()
}

// checkOtherSources sends from a node, and from outside to a port that leads to a pod, as that of a Service does.
func (s *site) checkOtherSources() {
	s.sh("n1", `nft 'add table inet proxy; add chain inet proxy in { type nat hook prerouting priority -100; }
add rule inet proxy in ip daddr 192.168.1.1 udp dport 7 dnat ip to 10.244.3.5; add rule inet proxy in ip6 daddr fd01::1 udp dport 7 dnat ip6 to fd10:3::5'`)
	for i, seenAs := range []string{"10.244.1.0", "fd10:1::"} {
		own, pod := s.nodes[0].Addresses[i].String(), podAddressesOf(3)[i]
		s.echoes("n1", "", pod, seenAs, 64)
		s.echoes("n1", own, pod, seenAs, 64)
		s.echoes("router", "", own, seenAs, 64)
		s.echoes("p3", "", own, seenAs, 64)
	}
}

// enforcePolicies lets pods 1 to 3 talk only with pods other than pod 4. The rules stay, so the later steps show that they pass probes and ICMP.
func (s *site) enforcePolicies() {
	policy := objectOf[networkingv1.NetworkPolicy]("spec: {policyTypes: [Ingress, Egress], ingress: [{from: %s}], egress: [{to: %[1]s}]}",
		"[{podSelector: {matchLabels: {friend: 'true'}}}]")
	var pods []*corev1.Pod
	for n := 1; n <= 5; n++ {
		ips := podAddressesOf(n)
		pods = append(pods, objectOf[corev1.Pod]("{metadata: {labels: {friend: '%t'}}, status: {podIPs: [{ip: '%s'}, {ip: '%s'}]}}", n != 4, ips[0], ips[1]))
	}
	s.connected(3, 4, vx4, vx6)
	for _, n := range s.nodes[:3] {
		inNamespace("slt-"+n.Name, func() {
			w := orPanic(newTableWriter(func() {}))
			defer w.close()
			endpoints := findEndpoints(pods, n.PodCIDRs, orPanic(readAttachments(n.PodCIDRs, s.dir)))
			orPanic(w.write(planPolicies(policyInput{Own: n.PodCIDRs, Policies: []*networkingv1.NetworkPolicy{policy}, Endpoints: endpoints}, w.salt)))
		})
	}
	s.connected(1, 3, vx4, vx6)
	for from, to := range map[string]int{"p4": 3, "p3": 4, "n1": 3} {
		for _, address := range podAddressesOf(to) {
			if _, err := exchange(s.socket(from, "", 0), address, 64, 50*time.Millisecond); err == nil {
				s.t.Errorf("%s reaches %s through the tunnel against a policy", from, address)
			}
		}
	}
}

// checkLargePackets uses pods that still have the MTU of the uplink, and then a router with a smaller one.
func (s *site) checkLargePackets() {
	for _, mtu := range []int{1500, 1400} {
		s.sh("router", "ip link set br1 mtu %d; ip link set br2 mtu %[1]d", mtu)
		for i, to := range podAddressesOf(3) {
			s.stream(net.JoinHostPort(to, "0"))
			for _, size := range []int{1380, 1450, 20000} {
				s.echoes("p1", "", to, podAddressesOf(1)[i], size)
			}
		}
	}
}

// stream sends a megabyte by TCP from pod 3 to pod 1.
func (s *site) stream(address string) {
	var listener net.Listener
	s.inside("p3", func() (err error) { listener, err = net.Listen("tcp", address); return err })
	defer listener.Close()
	go func() {
		if c, err := listener.Accept(); err == nil {
			_, _ = c.Write(make([]byte, 1<<20))
			c.Close()
		}
	}()
	s.inside("p1", func() error {
		c, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			return err
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(defaultTimeout))
		_, err = io.CopyN(io.Discard, c, 1<<20)
		return err
	})
}

// checkOnlyNodes counts the datagrams to the tunnel's port that pass the filter of node 3. The last one is from a node.
func (s *site) checkOnlyNodes() {
	s.sh("n3", `ip addr add 192.168.2.100/24 dev eth0; nft 'add table inet count; add chain inet count in { type filter hook input priority 10; }
add rule inet count in udp length 9 counter comment "others"; add rule inet count in udp length 10 counter comment "nodes"'`)
	for _, name := range []string{"router", "p1", "p3", "n1"} {
		for _, to := range []string{"192.168.2.100", "10.244.3.0", "192.168.2.3", "fd02::3"} {
			packet := []byte{0}
			if name == "n1" {
				packet = []byte{0, 0}
			}
			_, _ = s.socket(name, "", 0).WriteToUDP(packet, &net.UDPAddr{IP: net.ParseIP(to), Port: defaultTunnelPort})
		}
	}
	s.eventually("only the node's packets to the InternalIPs pass", func() error {
		if got := s.sh("n3", "nft list table inet count"); !strings.Contains(got, "9 counter packets 0 ") || !strings.Contains(got, "10 counter packets 2 ") {
			return errors.New(got)
		}
		return nil
	})
}

// checkRestart kills both agents of a pair whose tunnel is the result of probes.
func (s *site) checkRestart() {
	const state = "ip -o link show type vxlan; ip route; nft --handle --stateless list ruleset"
	var done atomic.Bool
	socket, lost, before := s.socket("p1", "", 0), make(chan error, 1), s.sh("n1", state)
	go func() {
		var err error
		for ; err == nil && !done.Load(); time.Sleep(time.Millisecond) {
			_, err = exchange(socket, "10.244.2.5", 64, time.Minute)
		}
		lost <- err
	}()
	s.runAgent(1)
	s.runAgent(2)
	time.Sleep(3 * probeTick) // the first probes must change nothing either
	done.Store(true)
	if err, after := <-lost, s.sh("n1", state); err != nil || after != before {
		s.t.Errorf("a restart has had an effect: %v\nbefore: %s\nafter: %s", err, before, after)
	}
}

func (s *site) checkSettings() {
	s.nodes = []node{s.nodes[0], s.nodes[4]}
	if got := s.runAgent(1); !strings.Contains(got, `"mtu": 1500`) {
		s.t.Errorf("pods without a tunnel do not get the uplink's MTU: %s", got)
	}
	if got := s.sh("n1", "ip route; ip neigh show dev %s; bridge fdb; nft list table slipway-tunnel", vx4); strings.Contains(got, "10.244.3.") ||
		strings.Contains(got, "192.168.2.3") {
		s.t.Errorf("a deleted Node remains:\n%s", got)
	}
	s.sh("router", "nft add rule bridge port in udp dport %d drop; nft add rule bridge port in meta length gt 1400 drop", defaultTunnelPort)
	for _, n := range []int{1, 5} {
		s.runAgent(n, "TUNNEL=always", "TUNNEL_PORT=4789", "TUNNEL_MTU=1300")
	}
	s.connected(1, 5, vx4, vx6)
	s.echoes("p1", "", "10.244.5.5", "10.244.1.5", 20000)

	s.runAgent(1, "TUNNEL=never")
	s.socket("n5", "", 5000)
	s.runAgent(5, "TUNNEL_PORT=5000") // a tunnel that cannot be created does not affect direct routes
	s.connected(1, 5, "eth0", "eth0")
	if got := s.sh("n1", "ip link; nft list tables"); strings.Contains(got, "slipway-vx") || strings.Contains(got, tunnelTable) {
		s.t.Errorf("TUNNEL=never leaves:\n%s", got)
	}
}
