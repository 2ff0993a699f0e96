// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// proxyRules lead 10.96.0.0/16 to the pod of node 2, with the kinds of expressions that kube-proxy uses in each mode.
var proxyRules = map[string]string{"iptables": `iptables-nft-restore --noflush <<E
*nat
:KUBE-SERVICES -
:KUBE-SVC-A -
:KUBE-SEP-A -
-I PREROUTING -m comment --comment portals -j KUBE-SERVICES
-I OUTPUT -j KUBE-SERVICES
-A KUBE-SERVICES -d 10.96.0.0/16 -j KUBE-SVC-A
-A KUBE-SVC-A -m addrtype --src-type LOCAL -j MARK --or-mark 0x4000
-A KUBE-SVC-A -m statistic --mode random --probability 0.5 -j KUBE-SEP-A
-A KUBE-SVC-A -j KUBE-SEP-A
-A KUBE-SEP-A -p udp -m udp -m recent --name a --set -j DNAT --to 10.244.2.5
-A KUBE-SEP-A -p tcp -m tcp --dport 443 -j DNAT --to 10.244.2.5:443
COMMIT
*filter
:KUBE-SERVICES -
-I FORWARD -m conntrack --ctstate NEW -j KUBE-SERVICES
-A KUBE-SERVICES -d 10.97.0.1 -p tcp -m tcp --dport 80 -j REJECT
COMMIT
E`, "nftables": `nft -f - <<E
table ip kube-proxy {
	comment "of kube-proxy"
	counter refused {}
	set affinity { type ipv4_addr; flags dynamic,timeout; timeout 3h; }
	chain endpoint/a { meta l4proto udp dnat to 10.244.2.5:7; }
	chain service/a { udp sport 1 update @affinity { ip saddr }; numgen random mod 2 vmap { 0 : goto endpoint/a, 1 : goto endpoint/a }; }
	map service-ips { type ipv4_addr . inet_proto . inet_service : verdict; elements = { 10.96.0.7 . udp . 7 : goto service/a }; }
	chain services { ip daddr . meta l4proto . th dport vmap @service-ips; }
	chain nat-prerouting { type nat hook prerouting priority -100; jump services; }
	chain input { type filter hook input priority 0; ct state new fib daddr type local tcp dport 1 counter name refused reject; }
}
E`}

// newServingSite has two nodes. The pod of node 1 has the host port 7, of which portmap's rules are lost.
func newServingSite(t *testing.T, mode string) (_ *site, proxy net.Listener) {
	s := newSite(t)
	s.add(1, 1, 24)
	s.add(2, 1, 24)
	s.runAgent(2)
	s.sh("n1", "%s", proxyRules[mode])
	for link, host := range map[string]int{"veth1": 5, "veth-before-reboot": 6} {
		s.write("results/slipway-"+link, fmt.Sprintf(`{"cniArgs":[["K8S_POD_UID","a"]],
"capabilityArgs":{"portMappings":[{"HostPort":7,"ContainerPort":7,"Protocol":"udp","HostIP":""}]},"result":{"interfaces":[{"name":%q}],
"ips":[{"address":"10.244.1.%d/24","gateway":"10.244.1.1"},{"address":"fd10:1::%[2]d/64","gateway":"fd10:1::1"}]}}`, link, host))
	}
	return s, s.answer("n1", "127.0.0.1:10249", mode)
}

func (s *site) answer(name, address, text string) (listener net.Listener) {
	s.inside(name, func() (err error) { listener, err = net.Listen("tcp", address); return err })
	s.t.Cleanup(func() { listener.Close() })
	go func() {
		_ = http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }))
	}()
	return listener
}

// settled waits until the agent of node 1 has copied the current rules, so it has no repair of kube-proxy's left.
func (s *site) settled() (generation uint32) {
	s.t.Helper()
	s.eventually("the copy", func() error {
		s.inside("n1", func() (err error) { generation, err = rulesGeneration(); return err })
		if log, _ := os.ReadFile(s.path(fmt.Sprintf("n1-%d.log", s.runs))); !strings.Contains(string(log), fmt.Sprintf("generation=%d\n", generation)) {
			return errors.New("it is outdated")
		}
		return nil
	})
	return generation
}

func (s *site) holds(script string) {
	s.t.Helper()
	s.eventually(script, func() error {
		if out := s.sh("n1", "if %s; then echo holds; fi", script); !strings.HasSuffix(out, "holds\n") {
			return errors.New(out)
		}
		return nil
	})
}

func (s *site) ruleLines() []string {
	return slices.Sorted(strings.Lines(s.sh("n1", "nft --stateless list ruleset 2>/dev/null | sed /^$/d")))
}

// survives expects the same rules after each fault, and traffic on all paths.
func (s *site) survives(faults ...string) {
	s.settled()
	before := s.ruleLines()
	for _, fault := range faults {
		start := time.Now()
		s.sh("n1", "%s", fault)
		s.eventually(fault, func() error {
			if after := s.ruleLines(); !slices.Equal(before, after) {
				return fmt.Errorf("the rules were\n%s\nand are\n%s", before, after)
			}
			return nil
		})
		s.holds("ip route get 10.96.0.7 && ip link show up | grep " + vx4 + " && test -e " + s.confDir + "/" + conflistName)
		s.connected(1, 2, "", "")
		s.echoes("p1", "", "10.96.0.7", "10.244.1.5", 64)
		s.echoes("router", "", "192.168.1.1", "192.168.1.254", 64)
		s.echoes("router", "", "fd01::1", "fd01::254", 64)
		s.echoes("p1", "", "192.168.1.1", "10.244.1.1", 64)
		s.t.Logf("%.1f s: %s", time.Since(start).Seconds(), fault)
		s.settled()
	}
}

func TestNetnsLostStateReturns(t *testing.T) {
	s, _ := newServingSite(t, "iptables")
	s.sh("n1", "echo 1 >/proc/sys/net/ipv6/conf/eth0/keep_addr_on_down")
	s.runAgent(1, "RESULTS="+s.path("results"))
	s.survives("nft flush ruleset", "nft delete table ip nat", "iptables-nft -F", "iptables-nft -t nat -F KUBE-SEP-A", "iptables-nft -t nat -D KUBE-SVC-A 3",
		"nft flush chain ip nat PREROUTING; nft delete chain ip nat PREROUTING", "nft delete table ip slipway-tunnel",
		"nft flush chain ip slipway-network host-ports-prerouting", "ip route flush table main", "ip link set eth0 down; ip link set eth0 up",
		"ip link set veth1 down", "ip address flush dev veth1 scope global", "ip link del "+vx4, "rm "+s.confDir+"/*",
		"echo 0 >/proc/sys/net/ipv4/ip_forward", "echo 0 >/proc/sys/net/ipv4/conf/eth0/forwarding", "echo 0 >/proc/sys/net/ipv6/conf/all/forwarding")

	t.Log("the host's own route replaces the stand-in")
	s.sh("n1", "ip route add unreachable default")
	s.holds("! ip route show default | grep via")

	t.Log("a new agent rewrites nothing, and forwards without writable sysctls")
	generation := s.settled()
	s.wrapper = []string{"unshare", "--mount", "sh", "-ec", `mount --bind -o ro /proc/sys /proc/sys; exec "$@"`, "sh"}
	s.sh("n1", "echo 0 >/proc/sys/net/ipv4/ip_forward")
	s.runAgent(1, "RESULTS="+s.path("results"))
	s.echoes("router", "", "192.168.1.1", "192.168.1.254", 64)
	if s.holds("grep 0 /proc/sys/net/ipv4/ip_forward"); s.settled() != generation {
		t.Error("it has written rules")
	}
}

func TestNetnsOnlyLostRulesReturn(t *testing.T) {
	s, proxy := newServingSite(t, "iptables")
	s.sh("n1", "iptables-nft -A FORWARD -s 192.0.2.1 -j ACCEPT; iptables-nft -P FORWARD DROP; iptables-nft -t mangle -N "+proxyCanary)
	s.runAgent(1, "RESULTS="+s.path("results"))
	s.settled()
	s.sh("n1", `ip link del veth1; printf '*nat\n:KUBE-SVC-A -\n:KUBE-SEP-A -\n-A KUBE-SVC-A -j RETURN\n-X KUBE-SEP-A\nCOMMIT\n' | iptables-nft-restore --noflush`)
	s.settled()
	s.holds("iptables-nft-save | grep " + proxyCanary)
	s.sh("n1", "nft 'delete table ip nat; delete table ip filter'")
	s.holds("iptables-nft-save | grep 'KUBE-SVC-A -j RETURN'")
	s.holds(`! nft list ruleset | grep -E 'KUBE-SEP-A|192.0.2.1|policy drop|10.244.1.[56]|CANARY'`)

	t.Log("kube-proxy hangs")
	s.settled()
	proxy.Close()
	s.inside("n1", func() (err error) { proxy, err = net.Listen("tcp", "127.0.0.1:10249"); return err })
	s.sh("n1", "nft flush ruleset")
	s.holds("iptables-nft-save | grep 'KUBE-SVC-A -j RETURN'")

	t.Log("kube-proxy ends, and its rules are cleaned up")
	s.settled()
	proxy.Close()
	s.sh("n1", "nft flush ruleset")
	s.settled()
	s.holds("! nft list ruleset | grep KUBE")
}

func TestNetnsProxyInModeNftables(t *testing.T) {
	s, _ := newServingSite(t, "nftables")
	s.sh("n1", "%s", proxyRules["iptables"])
	s.runAgent(1, "RESULTS="+s.path("results"))
	s.settled()
	s.sh("n1", "nft 'delete table ip nat; delete table ip filter'") // as after a change of the mode
	s.survives("nft flush ruleset", "nft flush chain ip kube-proxy services", "nft flush table ip kube-proxy")
	s.sh("n1", "nft 'delete element ip kube-proxy service-ips { 10.96.0.7 . udp . 7 }; flush chain ip kube-proxy service/a'")
	s.settled()
	s.holds("! nft list ruleset | grep -E 'KUBE|numgen'")
}

// serveDNS has the domain example.org until it is broken.
func serveDNS(socket *net.UDPConn, broken *atomic.Bool, resolved wakeup) {
	name := dnsmessage.MustNewName("kubernetes.default.svc.example.org.")
	records := map[string]dnsmessage.ResourceBody{"1.0.96.10.in-addr.arpa.": &dnsmessage.PTRResource{PTR: name}, name.String(): &dnsmessage.AResource{}}
	for packet := make([]byte, 512); ; {
		var m dnsmessage.Message
		size, from, err := socket.ReadFromUDP(packet)
		if err != nil || m.Unpack(packet[:size]) != nil {
			return
		}
		asked := m.Questions[0].Name
		if m.Response = true; records[asked.String()] != nil && !broken.Load() {
			m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: asked, Class: dnsmessage.ClassINET}, Body: records[asked.String()]}}
		}
		answer, _ := m.Pack()
		if _, _ = socket.WriteToUDP(answer, from); asked.String() == name.String() {
			resolved.send()
		}
	}
}

func (s *site) reports(want string) {
	s.t.Helper()
	start := time.Now()
	s.eventually("the report "+want, func() error {
		var conn net.Conn
		s.inside("n1", func() (err error) { conn, err = net.Dial("tcp", "127.0.0.1:10283"); return err })
		defer conn.Close()
		fmt.Fprint(conn, "GET /readyz HTTP/1.0\r\n\r\n")
		if got, _ := io.ReadAll(conn); !strings.HasSuffix(string(got), want+"\n") || strings.HasPrefix(string(got), "HTTP/1.0 200") != (want == "ok") {
			return errors.New(string(got))
		}
		return nil
	})
	s.t.Logf("%.1f s: %s", time.Since(start).Seconds(), want)
}

// TestNetnsReports also runs the commands that slipway why prints for a node.
func TestNetnsReports(t *testing.T) {
	s, _ := newServingSite(t, "iptables")
	broken, resolved := &atomic.Bool{}, newWakeup()
	go serveDNS(s.socket("p2", "10.244.2.5", 53), broken, resolved)
	s.answer("p2", ":443", "")
	s.runAgent(1, "KUBERNETES_SERVICE_HOST=10.96.0.1", "KUBERNETES_SERVICE_PORT=443")
	<-resolved
	<-resolved
	broken.Store(true)
	s.reports("DNS fails: the Service kube-dns at 10.96.0.10 no longer resolves kubernetes.default.svc.example.org")
	broken.Store(false)
	s.sh("n1", "iptables-nft -A OUTPUT -d 10.244.2.5 -p tcp -j DROP; iptables-nft -A INPUT -p udp --sport 53 -j DROP")
	s.reports("Services fail: the Service kubernetes at 10.96.0.1:443 does not answer")
	s.sh("n1", "iptables-nft -F OUTPUT; iptables-nft -F INPUT; iptables-nft -P FORWARD DROP")
	s.reports("Pods are cut off: the nftables chain ip filter FORWARD has the policy drop")
	s.sh("n1", "nft 'add chain ip filter FORWARD { policy accept; }'; ip route add blackhole 10.244.2.0/24")
	s.reports("Pods are cut off: the route 10.244.2.0/24 of another program discards their packets")
	s.sh("n1", "ip route flush exact 10.244.2.0/24")
	s.reports("ok")
}
