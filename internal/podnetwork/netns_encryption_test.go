// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestNetnsEncryption has nodes with a /32 behind a router that drops foreign sources and ICMP errors. Node 3 has an MTU of 1400. The
// router also drops larger packets and fragments of node 2, which does not know that.
func TestNetnsEncryption(t *testing.T) {
	s := newEncryptedSite(t)
	for n := 1; n <= 4; n++ {
		s.add(n, 1+n%2, 32)
	}
	s.sh("n3", "ip link set eth0 mtu 1400")
	s.sh("router", `nft 'add table inet net; add chain inet net out { type filter hook postrouting priority 0; }
add rule inet net out icmp type destination-unreachable drop; add rule inet net out icmpv6 type packet-too-big drop
add rule inet net out ip frag-off & 0x3fff != 0 drop
add rule inet net out ip daddr { 192.168.1.2, 192.168.2.3 } ip length > 1400 drop; add rule inet net out ip saddr 192.168.1.2 ip length > 1400 drop'`)
	s.register(s.nodes[:3]...)
	s.chatter("p1", marker, slices.Concat(podAddressesOf(2), podAddressesOf(4))...)
	s.chatter("p2", marker, podAddressesOf(1)...)
	s.switchOn()
	s.chatter("n1", marker, podAddressesOf(3)...)
	s.step("sizes", s.checkSizes)
	s.step("other sources", s.checkForwarded)
	s.checkPlainIsDropped()
	s.step("restart", s.checkQuietRestart)
	s.step("flushes", s.checkFlushes)
	s.step("lost device", s.checkLostDevice)
	s.step("reboot", s.checkReboot)
	s.step("join and removal", s.checkMembers)
	s.switchOff()
}

func (s *encryptedSite) switchOn() {
	s.sh("router", "nft add chain inet net closed '{ type filter hook forward priority 0; }'; nft add rule inet net closed udp dport %d drop", wireGuardPort)
	for n := 1; n <= 3; n++ {
		s.runIn(n, encryptionOptional)
	}
	if !s.kernel {
		s.publishes(1, encryptionOptional, "the kernel has no WireGuard")
	}
	s.connected(1, 2, vx4, vx6)
	for n := 1; n <= 3; n++ {
		s.startDevice(n)
	}
	s.publishes(1, encryptionOptional, "node n2 does not answer")
	s.sh("router", "nft flush chain inet net closed")
	for n := 1; n <= 3; n++ {
		s.publishes(n, encryptionOptional, "")
	}
	if !slices.Contains(s.seen(), "to 192.168.1.2, with marker: true") {
		s.t.Fatal("the router does not see the marker without encryption")
	}
	began := time.Now()
	s.runIn(1, encryptionRequired)
	s.encrypted(1, 2)
	s.t.Logf("the first node has switched after %s", time.Since(began).Round(time.Millisecond))
	s.connected(2, 3, vx4, vx6)
	s.runIn(2, encryptionRequired)
	s.runIn(3, encryptionRequired)
	s.publishes(3, encryptionRequired, "")
	s.encrypted(2, 3)
	s.seen()
	if got := s.sh("n1", "ip link"); strings.Contains(got, "slipway-vx") {
		s.t.Errorf("the tunnel remains:\n%s", got)
	}
}

// checkSizes uses Pods that still have the MTU 1500. TCP needs no ICMP, and UDP only that of the Pod's own node.
func (s *encryptedSite) checkSizes() {
	for _, way := range [][2]int{{1, 2}, {2, 1}, {1, 3}, {2, 3}} {
		s.eventually("the route's MTU", func() error {
			if got := s.sh(nodeOf(way[0]), "ip route show 10.244.%d.0/24", way[1]); !strings.Contains(got, "mtu lock 1328") {
				return errors.New(got)
			}
			return nil
		})
	}
	for n := 1; n <= 3; n++ {
		s.sh(podOf(n), `nft 'add table inet deaf; add chain inet deaf in { type filter hook input priority 0; }
add rule inet deaf in icmp type destination-unreachable drop; add rule inet deaf in icmpv6 type packet-too-big drop'`)
	}
	for _, way := range [][2]int{{1, 2}, {1, 3}, {3, 2}} {
		for _, address := range podAddressesOf(way[1]) {
			s.transfer(way[0], way[1], address)
		}
	}
	for n := 1; n <= 3; n++ {
		s.sh(podOf(n), "nft flush ruleset")
	}
	for _, way := range [][2]int{{1, 2}, {1, 3}, {3, 2}} {
		for _, size := range []int{1280, 1300, 1310, 1450, 20000} {
			for i, address := range podAddressesOf(way[1]) {
				s.echoes(podOf(way[0]), "", address, podAddressesOf(way[0])[i], size)
			}
		}
	}
}

// transfer sends a megabyte by TCP in each direction.
func (s *encryptedSite) transfer(from, to int, address string) {
	var listener net.Listener
	s.inside(podOf(to), func() (err error) { listener, err = net.Listen("tcp", net.JoinHostPort(address, "0")); return err })
	defer listener.Close()
	go func() {
		if c, err := listener.Accept(); err == nil {
			_, _ = io.Copy(c, c)
			c.Close()
		}
	}()
	s.inside(podOf(from), func() error {
		c, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			return err
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(defaultTimeout))
		go func() { _, _ = c.Write(make([]byte, 1<<20)) }()
		_, err = io.CopyN(io.Discard, c, 1<<20)
		return err
	})
}

func (s *encryptedSite) checkForwarded() {
	s.sh("n1", `nft 'add table inet proxy; add chain inet proxy in { type nat hook prerouting priority -100; }
add rule inet proxy in ip daddr 192.168.2.1 udp dport 7 dnat ip to 10.244.3.5; add rule inet proxy in ip6 daddr fd02::1 udp dport 7 dnat ip6 to fd10:3::5'`)
	for i, seenAs := range []string{"10.244.1.0", "fd10:1::"} {
		own, pod := s.nodes[0].Addresses[i].String(), podAddressesOf(3)[i]
		s.echoes("n1", "", pod, seenAs, 64)
		s.echoes("n1", own, pod, seenAs, 64)
		s.echoes("router", "", own, seenAs, 64)
	}
}

func (s *encryptedSite) checkPlainIsDropped() {
	s.sh("router", "ip route add 10.244.1.0/24 via 192.168.2.1; ip route add fd10:1::/64 via fd02::1")
	for _, address := range podAddressesOf(1) {
		if _, err := exchange(s.socket("router", "", 0), address, 64, 500*time.Millisecond); err == nil {
			s.t.Errorf("the router reaches %s in plain text", address)
		}
	}
	s.sh("router", "ip route del 10.244.1.0/24; ip route del fd10:1::/64")
	s.eventually("the router sees its own packets", func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !slices.Contains(s.plain, "to fd10:1::5, with marker: false") {
			return errors.New("it has not")
		}
		return nil
	})
	s.seen()
}

func (s *encryptedSite) checkQuietRestart() {
	const state = "ip -o link; ip -o address; ip route; ip rule; nft --handle --stateless list ruleset"
	before, private := s.sh("n1", state), s.peersOf(1).Private
	stop(s.agents[1])
	s.must("rm", s.path("n1/net.d/"+conflistName))
	s.runIn(1, encryptionRequired)
	s.eventually("the CNI configuration", func() error {
		content, err := os.ReadFile(s.path("n1/net.d/" + conflistName))
		if err == nil && (!strings.Contains(string(content), encryptionGate) || !strings.Contains(string(content), `"mtu": 1328`)) {
			s.t.Fatalf("new Pods get %s", content)
		}
		return err
	})
	if after := s.sh("n1", state); after != before || s.peersOf(1).Private != private {
		s.t.Errorf("a restart has had an effect:\nbefore: %s\nafter: %s", before, after)
	}
}

// checkFlushes leaves each of the two guards alone for a while, without an agent.
func (s *encryptedSite) checkFlushes() {
	const routes = "ip route flush proto 83; ip -6 route flush proto 83"
	for _, damage := range []string{"nft flush ruleset", "for f in -4 -6; do ip $f rule del priority 84; ip $f rule del priority 83; done"} {
		stop(s.agents[1])
		s.sh("n1", "%s; %s; sleep 0.3", damage, routes)
		s.runIn(1, encryptionRequired)
		s.encrypted(1, 2)
	}
	s.sh("n1", "nft flush ruleset; ip route flush table main; ip -6 route flush proto 83; ip route add 10.244.1.5 dev veth1") // no CNI result has it
	s.encrypted(1, 2)
}

func (s *encryptedSite) checkLostDevice() {
	s.killDevice(2)
	if !s.kernel {
		s.publishes(2, encryptionRequired, "the kernel has no WireGuard")
	}
	s.startDevice(2)
	s.encrypted(1, 2)
}

// checkReboot has no API server. The Pod stands for those that the gate lets start.
func (s *encryptedSite) checkReboot() {
	stop(s.agents[2])
	s.killDevice(2)
	gate := s.path("n2/run/" + encryptionGate)
	s.sh("n2", "nft add table inet down; nft add chain inet down pods '{ type filter hook forward priority 0; policy drop; }'; rm %s", gate)
	s.sh("n2", `for f in ip ip6; do nft delete table $f slipway-encryption; nft delete table $f slipway-network; done
for f in -4 -6; do ip $f route flush proto 83; ip $f rule del priority 84; ip $f rule del priority 83; done`)
	silent := s.write("api/silent-for-n2", "")
	s.startDevice(2)
	s.runIn(2, encryptionRequired)
	s.eventually("the gate opens", func() error { _, err := os.Stat(gate); return err })
	s.sh("n2", "nft delete table inet down")
	s.encrypted(1, 2)
	s.encrypted(3, 2)
	if err := os.Remove(silent); err != nil {
		s.t.Fatal(err)
	}
}

// checkMembers lets node 4 join, to which Pod 1 has been sending all the time.
func (s *encryptedSite) checkMembers() {
	hasPeers := func(want int) {
		s.eventually(fmt.Sprint("node 1 has peers: ", want), func() error {
			if got := len(s.peersOf(1).Peers); got != want {
				return fmt.Errorf("it has %d", got)
			}
			return nil
		})
	}
	s.register(s.nodes...)
	s.eventually("a Node without a key is unreachable", func() error {
		if got := s.sh("n1", "ip route show 10.244.4.0/24"); !strings.HasPrefix(got, "unreachable") {
			return errors.New(got)
		}
		return nil
	})
	s.runIn(4, encryptionRequired)
	if !s.kernel {
		s.publishes(4, encryptionRequired, "the kernel has no WireGuard")
		time.Sleep(settleTime) // the end of that reconcile
		if hasConflist(s.path("n4/net.d")) {
			s.t.Error("a new node without the device becomes Ready")
		}
	}
	s.startDevice(4)
	s.encrypted(1, 4)
	first, _ := s.publishes(4, encryptionRequired, "").key()

	s.register(s.nodes[:3]...)
	hasPeers(2)
	if _, err := exchange(s.socket("p4", "", 0), "10.244.1.5", 64, 500*time.Millisecond); err == nil {
		s.t.Error("a removed Node reaches a Pod")
	}
	s.nodes[3].UID = "reinstalled"
	s.register(s.nodes...)
	s.encrypted(1, 4)
	if hasPeers(3); s.peersOf(1).Peers[first] != nil {
		s.t.Error("the key of the removed Node works again")
	}
}

func (s *encryptedSite) switchOff() {
	s.runIn(1, encryptionOptional)
	s.publishes(1, encryptionOptional, "")
	s.encrypted(1, 2)
	for n := 2; n <= 4; n++ {
		s.runIn(n, encryptionOptional)
		s.publishes(n, encryptionOptional, "")
	}
	s.connected(1, 2, vx4, vx6)
	s.runIn(1, encryptionOff)
	s.publishes(1, "", "")
	s.connected(1, 2, vx4, vx6)
	got := s.sh("n1", "ip rule; ip -6 rule; nft list tables; ip route; ip -o address | grep -v 'scope link'; ls %s", s.path("n1/state"))
	for _, rest := range []string{"83:", "84:", encryptionTable, wireGuardDevice, keyFile, nodesFile} {
		if strings.Contains(strings.ReplaceAll(got, "::", ""), rest) {
			s.t.Errorf("%s remains:\n%s", rest, got)
		}
	}
	if !s.kernel && (len(s.peersOf(1).Peers) > 0 || s.peersOf(1).Private != wireGuardKey{}) {
		s.t.Error("the host's device keeps its key or its peers")
	}
}
