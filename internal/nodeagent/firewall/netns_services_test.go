// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	office, stranger, peer = "192.0.2.10:0", "192.0.2.20:0", "192.0.2.2:0"
	// forwarding has both modes of kube-proxy, the masquerading of Pods, and a firewall that accepts everything.
	forwarding = `nft 'table ip kube-proxy { chain a { type nat hook prerouting priority dstnat
fib daddr type local th dport 30007 meta l4proto { tcp, udp } dnat to 10.244.0.5:7; }
chain b { type nat hook postrouting priority srcnat; tcp sport 999 snat to 192.0.2.1:30007; }; }'
nft 'table inet firewalld { chain a { type filter hook prerouting priority raw; accept; }; }'
iptables -t nat -A PREROUTING -p tcp -m addrtype --dst-type LOCAL -m multiport --dports 5432,30008 -j DNAT --to 10.244.0.5:7`
	database = `{"metadata": {"namespace": "shop", "name": "db"}, "spec": {"loadBalancerSourceRanges": ["192.0.2.10/32", "192.0.2.8/30", "2001:db8::10/128"],
"healthCheckNodePort": 32000, "ports": [{"protocol": "TCP", "port": 5432, "nodePort": 30007}, {"protocol": "UDP", "port": 53, "nodePort": 30007},
{"protocol": "SCTP", "port": 9, "nodePort": 30009}, {"protocol": "TCP", "port": 22}]},
"status": {"conditions": [{"type": "slipway.dev/Served", "status": "True"},
{"type": "slipway.dev/HoldsPorts", "message": "5432/TCP 53/UDP 9/SCTP"}]}}`
)

var guardedNode = protocol.Firewall{
	Nodes: []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")}, Pods: oneNode.Pods, NodeAddresses: true,
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	began := time.Now()
	for ; !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("not true: %s\n%s", what, shell("nft list ruleset"))
		}
	}
	t.Logf("after %s: %s", time.Since(began), what)
}

func hasTables(count int) func() bool {
	return func() bool { return strings.Count(shell("nft list tables"), servicesTable) == count }
}

func TestNetnsSourceRanges(t *testing.T) {
	if !inOwnNetwork(t) {
		return
	}
	outside := newNeighbor("eth0", `for a in 2 10 20; do ip addr add 192.0.2.$a/24 dev eth0; done; ip route add default via 192.0.2.1
for a in 10 20; do ip addr add 2001:db8::$a/64 dev eth0 nodad; done`)
	pod := newNeighbor("veth0", "ip addr add 10.244.0.5/24 dev eth0; ip route add default via 10.244.0.1")
	shell(`ip link set lo up; ip addr add 192.0.2.1/24 dev eth0; ip addr add 198.51.100.1/32 dev eth0; ip addr add 2001:db8::1/64 dev eth0 nodad
ip addr add 10.244.0.1/24 dev veth0; echo 1 >/proc/sys/net/ipv4/ip_forward; ` + forwarding)
	echo(":22", ":32000")
	outside.do(func() { echo() })
	pod.do(func() { echo(":5432") })
	api := &servicesAPI{events: make(chan string)}
	n := newKubelet(t, api)
	must(0, n.Tree.Write(rulesFile, string(must(json.Marshal(guardedNode)))))
	expect := func(want bool, who neighbor, network, from, to string) {
		t.Helper()
		if who.reaches(network, from, to, map[bool]time.Duration{true: time.Minute, false: 200 * time.Millisecond}[want]) != want {
			t.Errorf("%s from %s to %s: want an answer: %t", network, from, to, want)
		}
	}
	expect(true, outside, "tcp", stranger, "192.0.2.1:30007")

	go guardServices(n)
	api.events <- `{"type": "ADDED", "object": ` + database + `}`
	await(t, "a new Service has its rules", hasTables(2))
	for _, address := range []string{"192.0.2.1", "198.51.100.1"} {
		for _, way := range [][2]string{{"tcp", ":5432"}, {"tcp", ":30007"}, {"udp", ":30007"}, {"tcp", ":32000"}} {
			expect(false, outside, way[0], stranger, address+way[1])
			expect(true, outside, way[0], office, address+way[1])
			expect(true, outside, way[0], peer, address+way[1])
		}
	}
	expect(false, outside, "tcp", "[2001:db8::20]:0", "[2001:db8::1]:32000")
	expect(true, outside, "tcp", "[2001:db8::10]:0", "[2001:db8::1]:32000")
	for _, to := range []string{"192.0.2.1:22", "192.0.2.1:30008", "10.244.0.5:5432"} { // not held, of another Service, and not on the node
		expect(true, outside, "tcp", stranger, to)
	}
	expect(true, pod, "tcp", ":0", "192.0.2.1:32000")
	expect(true, pod, "tcp", ":999", "192.0.2.20:7") // the replies go to the NodePort's number
	must(net.DialTimeout("tcp", "198.51.100.1:32000", time.Minute))
	expectSCTP(t, outside)

	for _, damage := range []string{"nft flush ruleset", "nft flush table ip " + servicesTable, "nft flush set ip " + servicesTable + " sources-1"} {
		shell(damage)
		await(t, "the rules return after "+damage, func() bool {
			rules := shell("nft list table ip " + servicesTable + " || true")
			return strings.Contains(rules, "192.0.2.8/30") && strings.Contains(rules, "drop")
		})
	}
	shell(forwarding)
	expect(false, outside, "tcp", stranger, "192.0.2.1:30007")
	if booted := newGuard(n).wanted.Load(); booted == nil || len(*booted) != 1 || len((*booted)[0].Ports) != 7 {
		t.Errorf("a boot would begin with %v", booted)
	}
	api.events <- `{"type": "DELETED", "object": ` + database + `}`
	await(t, "the rules leave with the Service", hasTables(0))
}

// expectSCTP sends plain headers, because the kernel may lack that protocol. The packet of the stranger would arrive first.
func expectSCTP(t *testing.T, outside neighbor) {
	listener := must(net.ListenPacket("ip4:132", "192.0.2.1"))
	for _, from := range []string{"192.0.2.20", "192.0.2.10"} {
		outside.do(func() {
			conn := must(net.DialIP("ip4:132", &net.IPAddr{IP: net.ParseIP(from)}, &net.IPAddr{IP: net.ParseIP("192.0.2.1")}))
			must(conn.Write([]byte{0, 1, 30009 >> 8, 30009 & 0xff, 0, 0, 0, 0, 0, 0, 0, 0}))
		})
	}
	must(0, listener.SetDeadline(time.Now().Add(time.Minute)))
	if _, from, err := listener.ReadFrom(make([]byte, 100)); err != nil || from.String() != "192.0.2.10" {
		t.Errorf("the first packet of SCTP is from %v: %v", from, err)
	}
}

func TestNetnsSourceRangesHoldWithoutTheAPI(t *testing.T) {
	if !inOwnNetwork(t) {
		return
	}
	shell("ip link set lo up")
	var many []restriction
	for i := range uint16(300) {
		r := restriction{Service: fmt.Sprint(i), Ports: []port{{"TCP", 30000 + i}, {"UDP", 30000 + i}}}
		for j := range max(1, 3000-3000*int(i)) {
			r.Clients = append(r.Clients, netip.PrefixFrom(netip.AddrFrom4([4]byte{100, byte(j >> 8), byte(j), 1}), 32))
		}
		many = append(many, r)
	}
	api := &servicesAPI{}
	api.down.Store(true)
	n := newKubelet(t, api)
	must(0, n.Tree.Write(rulesFile, string(must(json.Marshal(guardedNode)))))
	must(0, n.Tree.Write(servicesFile, string(must(json.Marshal(many)))))
	handles := func(n *node.Node) string {
		if restrictServices(n, guardedNode, many); n.Err != nil {
			t.Fatal(n.Err)
		}
		return shell("nft --handle --terse list ruleset")
	}
	if tryServiceFilter(n); n.Err != nil || shell("nft list tables") != "" {
		t.Errorf("the trial of the kernel: %v, %s", n.Err, shell("nft list tables"))
	}
	if first := handles(n.Aside()); handles(n.Aside()) != first {
		t.Error("the second check has replaced the tables")
	}
	shell("nft flush ruleset")
	go guardServices(n)
	await(t, "the saved rules are in effect", hasTables(2))
	api.down.Store(false)
	await(t, "the rules of deleted Services leave", hasTables(0))
}
