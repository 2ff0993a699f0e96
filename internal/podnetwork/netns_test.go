// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestNetnsCluster runs real agents on three nodes and tests joins, traffic, drift, a crash, a reused
// pod CIDR, an outage of the API server and the deletion of nodes.
func TestNetnsCluster(t *testing.T) {
	tn := newTestNetwork(t)
	a, b, c := tn.addMachine("a", 11), tn.addMachine("b", 12), tn.addMachine("c", 13)
	a.run() // before its Node object exists
	tn.addNode("b", []string{b.ip, b.ip6}, "10.244.2.0/24", "fd10:0:0:2::/64")
	tn.addNode("c", []string{c.ip, c.ip6}, "10.244.3.0/24", "fd10:0:0:3::/64")
	b.run()
	c.run()
	b.hasRoutes("unreachable 10.244.2.0/24", "10.244.3.0/24 via "+c.ip, "unreachable fd10:0:0:2::/64", "fd10:0:0:3::/64 via "+c.ip6)

	tn.checkWaiting(a)
	tn.patchNode("a", "", map[string]any{"spec": map[string]any{
		"podCIDR": "10.244.1.0/24", "podCIDRs": []string{"10.244.1.0/24", "fd10:0:0:1::/64"},
	}})
	all := []string{
		"unreachable 10.244.1.0/24", "10.244.2.0/24 via " + b.ip, "10.244.3.0/24 via " + c.ip,
		"unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via " + b.ip6, "fd10:0:0:3::/64 via " + c.ip6,
	}
	a.hasRoutes(all...)
	tn.checkConflist(a)

	podA := a.addPod("a1", "10.244.1.5", "fd10:0:0:1::5")
	podB := b.addPod("b1", "10.244.2.5", "fd10:0:0:2::5")
	tn.checkTraffic(a, b, podA, podB)
	tn.checkDrift(a, all)
	tn.reaches(podB.namespace, podA.ip, podB.ip)

	tn.checkCrash(a, b, c)
	tn.checkReuse(a, b)
	tn.checkOutage(a, b)
	tn.checkNodeDeletion(a, b)
	tn.logResources(a)
}

// checkWaiting verifies that an agent without a pod CIDR is alive but not ready, and writes no CNI
// configuration.
func (tn *testNetwork) checkWaiting(m *testMachine) {
	tn.t.Helper()
	tn.addNode(m.name, []string{m.ip, m.ip6})
	tn.eventually("waiting agent has routes to the other nodes", func() error {
		if code, body := m.get("/readyz"); code != http.StatusServiceUnavailable || !strings.Contains(body, "no pod CIDR yet") {
			return fmt.Errorf("/readyz: %d %s", code, body)
		}
		return nil
	})
	if code, body := m.get("/healthz"); code != http.StatusOK {
		tn.t.Errorf("/healthz of a waiting agent: %d %s", code, body)
	}
	if _, err := os.Stat(tn.path(m.name + "/net.d/" + conflistName)); !errors.Is(err, os.ErrNotExist) {
		tn.t.Errorf("CNI configuration without a pod CIDR: %v", err)
	}
}

func (tn *testNetwork) checkConflist(m *testMachine) {
	tn.t.Helper()
	tn.eventually("ready", func() error {
		if code, body := m.get("/readyz"); code != http.StatusOK {
			return fmt.Errorf("/readyz: %d %s", code, body)
		}
		return nil
	})
	raw, err := os.ReadFile(filepath.Join(tn.path(m.name), "net.d", conflistName))
	if err != nil {
		tn.t.Fatal(err)
	}
	var list struct {
		Plugins []struct {
			MTU  int
			IPAM struct{ Ranges [][]struct{ Subnet string } }
		}
	}
	if err := json.Unmarshal(raw, &list); err != nil {
		tn.t.Fatal(err)
	}
	if got := fmt.Sprint(list.Plugins[0].MTU, list.Plugins[0].IPAM.Ranges); got != "1430 [[{10.244.1.0/24}] [{fd10:0:0:1::/64}]]" {
		tn.t.Errorf("CNI configuration has %s; want the uplink's MTU and the node's two ranges", got)
	}
}

// checkTraffic verifies that pods see each other's addresses, that hosts outside the cluster see the
// node's address, and that connections to missing pods are refused immediately.
func (tn *testNetwork) checkTraffic(a, b *testMachine, podA, podB testPod) {
	tn.t.Helper()
	tn.reaches(podA.namespace, podB.ip, podA.ip)
	tn.reaches(podB.namespace, podA.ip, podB.ip)
	tn.reaches(podA.namespace, podB.ip6, podA.ip6)
	tn.reaches(podB.namespace, podA.ip6, podB.ip6)
	tn.serve(apiNamespace, "outside", ":80")
	tn.reaches(podA.namespace, apiAddress, a.ip)
	tn.reaches(podA.namespace, apiAddress6, a.ip6)
	for _, absent := range []string{"10.244.2.99", "fd10:0:0:2::99"} {
		start := time.Now()
		_, err := tn.dial(podA.namespace, absent)
		if err == nil || strings.Contains(err.Error(), "i/o timeout") {
			tn.t.Errorf("dial missing pod %s: %v after %s; want a refusal", absent, err, time.Since(start))
		}
	}
}

// checkDrift verifies that the agent restores its own configuration and does not change the
// configuration of other programs.
func (tn *testNetwork) checkDrift(m *testMachine, routes []string) {
	tn.t.Helper()
	in := func(args ...string) string {
		return tn.must(append([]string{"ip", "netns", "exec", m.namespace}, args...)...)
	}
	in("ip", "route", "add", "10.99.0.0/16", "via", apiAddress)
	in("ip", "route", "del", "10.244.2.0/24")
	in("ip", "-6", "route", "del", "fd10:0:0:3::/64")
	in("ip", "route", "del", "unreachable", "10.244.1.0/24")
	in("ip", "route", "add", "10.244.77.0/24", "via", apiAddress, "proto", fmt.Sprint(routeProtocol)) // simulates a route of an earlier run
	in("nft", "flush", "ruleset")
	// The next rules simulate kube-proxy in nftables mode and in iptables mode.
	in("nft", "add table ip kube-proxy; add chain ip kube-proxy nat-postrouting { type nat hook postrouting priority srcnat; }; "+
		"add rule ip kube-proxy nat-postrouting meta mark & 0x4000 != 0 masquerade")
	in("iptables-nft", "-t", "nat", "-A", "POSTROUTING", "-m", "mark", "--mark", "0x4000/0x4000", "-j", "MASQUERADE")
	if err := os.Remove(tn.path(m.name + "/net.d/" + conflistName)); err != nil {
		tn.t.Fatal(err)
	}
	m.hasRoutes(routes...)
	tn.eventually("packet filter and CNI configuration are restored", func() error {
		_, err := os.Stat(tn.path(m.name + "/net.d/" + conflistName))
		if rules := in("nft", "list", "ruleset"); strings.Count(rules, "table ip slipway-network") != 1 || strings.Count(rules, "table ip6 slipway-network") != 1 {
			return errors.Join(err, fmt.Errorf("rules:\n%s", rules))
		}
		return err
	})
	// The agent restores the elements of a set.
	in("nft", "flush set ip slipway-network own-pods")
	tn.eventually("set is restored", func() error {
		if set := in("nft", "list", "set", "ip", "slipway-network", "own-pods"); !strings.Contains(set, "10.244.1.0/24") {
			return errors.New(set)
		}
		return nil
	})
	rules := in("nft", "list", "ruleset")
	for _, foreign := range []string{"table ip kube-proxy", "meta mark & 0x00004000", "table ip nat", "chain POSTROUTING"} {
		if !strings.Contains(rules, foreign) {
			tn.t.Errorf("the agent removed the foreign rule %q:\n%s", foreign, rules)
		}
	}
	if got := in("ip", "route", "show", "10.99.0.0/16"); got == "" {
		tn.t.Error("the agent removed a foreign route")
	}
	tn.checkIdle(m)
}

// checkIdle verifies that an agent without changes to make writes nothing in two reconciles.
func (tn *testNetwork) checkIdle(m *testMachine) {
	tn.t.Helper()
	counters := func() (passes, writes string) {
		_, body := m.get("/metrics")
		for line := range strings.Lines(body) {
			switch {
			case strings.HasPrefix(line, "slipway_network_passes_total"):
				passes = line
			case strings.Contains(line, "_changes_total ") || strings.Contains(line, "_writes_total "):
				writes += line
			}
		}
		return passes, writes
	}
	var last string
	seen := map[string]bool{}
	passes, writes := counters()
	seen[passes], last = true, writes
	tn.eventuallyWithin(3*resyncInterval, "two idle reconciles", func() error {
		passes, writes := counters()
		if writes != last {
			tn.t.Errorf("an idle agent wrote: before\n%safter\n%s", last, writes)
			last = writes
		}
		if seen[passes] = true; len(seen) < 3 {
			return fmt.Errorf("saw %d reconciles", len(seen)-1)
		}
		return nil
	})
}

// checkCrash verifies that a restarted agent removes routes that became stale while it was down.
func (tn *testNetwork) checkCrash(a, b, c *testMachine) {
	tn.t.Helper()
	stop(a.agent)
	tn.deleteNode("c")
	tn.addNode("d", []string{"192.168.77.14", "fd77::14"}, "10.244.3.0/24", "fd10:0:0:4::/64")
	a.run()
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "10.244.3.0/24 via 192.168.77.14",
		"unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6, "fd10:0:0:4::/64 via fd77::14")
	stop(c.agent)
}

// checkReuse verifies that routes follow a pod CIDR and an address that move to another node.
func (tn *testNetwork) checkReuse(a, b *testMachine) {
	tn.t.Helper()
	tn.deleteNode("d")
	tn.addNode("e", []string{"192.168.77.15"}, "10.244.3.0/24")
	start := time.Now()
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "10.244.3.0/24 via 192.168.77.15",
		"unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6)
	tn.t.Logf("the route followed the reused pod CIDR in %s", time.Since(start).Round(time.Millisecond))
	tn.patchNode("e", "/status", map[string]any{"status": map[string]any{"addresses": []map[string]string{
		{"type": "InternalIP", "address": "192.168.77.16"},
	}}})
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "10.244.3.0/24 via 192.168.77.16",
		"unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6)

	// Only a node behind a router needs the tunnel.
	tn.addNode("far", []string{"10.1.2.3"}, "10.244.9.0/24")
	tn.addNode("near", []string{"192.168.77.17"}, "10.244.10.0/24")
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "10.244.3.0/24 via 192.168.77.16",
		"10.244.9.0/24 via 10.244.9.0", "10.244.10.0/24 via 192.168.77.17", "unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6)
	tn.deleteNode("far")
	tn.deleteNode("near")
}

// checkOutage verifies that the agent restores routes while the API server is down, and applies the
// changes it missed afterwards.
func (tn *testNetwork) checkOutage(a, b *testMachine) {
	tn.t.Helper()
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "10.244.3.0/24 via 192.168.77.16",
		"unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6)
	stop(tn.api)
	tn.must("ip", "-n", a.namespace, "route", "del", "10.244.2.0/24")
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "10.244.3.0/24 via 192.168.77.16",
		"unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6)
	if code, body := a.get("/healthz"); code != http.StatusOK {
		tn.t.Errorf("/healthz without an API server: %d %s", code, body)
	}
	tn.api = tn.start(apiNamespace, "apiserver-2.log", nil, tn.apiArgs...)
	end := time.Now().Add(90 * time.Second)
	for code := 0; code != http.StatusOK; code, _ = tn.request(http.MethodGet, "/readyz", nil) {
		if time.Now().After(end) {
			tn.t.Fatal("kube-apiserver does not become ready again")
		}
		time.Sleep(200 * time.Millisecond)
	}
	tn.deleteNode("e")
	end = time.Now().Add(60 * time.Second) // the watch is retried with a backoff
	for want := 4; len(a.routes()) != want; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			tn.t.Fatalf("after the outage: %q", a.routes())
		}
	}
}

// checkNodeDeletion verifies that the routes to a deleted node are removed, except by the agent on that
// node, which changes nothing.
func (tn *testNetwork) checkNodeDeletion(a, b *testMachine) {
	tn.t.Helper()
	tn.deleteNode("a")
	b.hasRoutes("unreachable 10.244.2.0/24", "unreachable fd10:0:0:2::/64")
	a.hasRoutes("unreachable 10.244.1.0/24", "10.244.2.0/24 via "+b.ip, "unreachable fd10:0:0:1::/64", "fd10:0:0:2::/64 via "+b.ip6)
}

// logResources logs the memory and the size of the agent.
func (tn *testNetwork) logResources(m *testMachine) {
	tn.t.Helper()
	info, err := os.Stat(tn.agent)
	if err != nil {
		tn.t.Fatal(err)
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.agent.Process.Pid))
	if err != nil {
		tn.t.Fatal(err)
	}
	for line := range strings.Lines(string(status)) {
		if strings.HasPrefix(line, "VmRSS") || strings.HasPrefix(line, "RssAnon") {
			tn.t.Log(strings.TrimSpace(line))
		}
	}
	tn.t.Logf("binary: %d bytes", info.Size())
}
