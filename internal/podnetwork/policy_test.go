// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const (
	policiesPath = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
	podsPath     = "/api/v1/namespaces/default/pods"
)

// policyNode runs the real agent. db accepts only Pods with the label app=web, and may call no address.
type policyNode struct {
	*testMachine
	db, web, other *rawHost
}

func TestNetnsPoliciesAgent(t *testing.T) {
	tn := newTestNetwork(t)
	n := &policyNode{testMachine: tn.addMachine("a", 11)}
	tn.addNode("a", []string{n.ip, n.ip6}, "10.244.1.0/24", "fd10:1::/64")
	n.send(http.MethodPost, "/api/v1/namespaces/default/serviceaccounts", "metadata: {name: default}")
	tn.write("run/.keep", "")
	n.db, n.web, n.other = n.startPod("db", "db", 2), n.startPod("web", "web", 3), n.startPod("other", "other", 4)

	n.restart("--network-policies")
	n.awaitHealth("must allow list and watch of networkpolicies", false)
	role := "/apis/rbac.authorization.k8s.io/v1/clusterroles/slipway-network"
	rights := "rules: [{apiGroups: ['', networking.k8s.io], verbs: [list, watch], resources: [nodes, networkpolicies, %s]}]"
	n.send(http.MethodPatch, role, fmt.Sprintf(rights, ""))
	n.awaitHealth("ok\n", true) // without policies it reads no Pods
	n.send(http.MethodPatch, role, fmt.Sprintf(rights, "pods, namespaces"))
	policy := "{metadata: {name: db}, spec: {podSelector: {matchLabels: {app: db}}, policyTypes: [Ingress, Egress], " +
		"ingress: [{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 80}]}]}}"
	n.send(http.MethodPost, policiesPath, policy)
	n.awaitIsolation()
	n.checkPaths()
	n.checkRestarts()
	n.checkReusedAddresses()

	n.send(http.MethodDelete, policiesPath+"/db", "{}")
	n.await(n.other, "10.244.1.2:80", true)
	n.send(http.MethodPost, policiesPath, policy)
	n.await(n.other, "10.244.1.2:80", false)
	n.restart()
	n.await(n.other, "10.244.1.2:80", true)
	orPanic(0, os.Remove(tn.path("run/"+gateName)))
	n.awaitHealth("ok\n", true)

	n.restart("--network-policies")
	n.awaitIsolation()
	tn.must("ip", "-n", n.namespace, "link", "add", "kube-ipvs0", "type", "bridge")
	stop(tn.api)
	flushRuleset(n.namespace)
	n.await(n.other, "10.244.1.2:80", false)
	n.awaitHealth("mode ipvs", true)
	n.restart("--network-policies")
	orPanic(0, os.Remove(tn.path("run/"+gateName))) // as a reboot does
	n.awaitHealth("not been read yet", false)
	n.refused(n.other, "10.244.1.2:80")
	n.await(n.web, "10.244.1.2:80", true)
}

// awaitIsolation also waits for the gate, which follows the rules.
func (n *policyNode) awaitIsolation() {
	n.await(n.other, "10.244.1.2:80", false)
	n.tn.eventually("gate", func() error {
		config, _ := os.ReadFile(n.tn.path("a/net.d/" + conflistName))
		if !strings.Contains(string(config), gateName) {
			return fmt.Errorf("got %s", config)
		}
		return nil
	})
	n.awaitHealth("ok\n", true)
}

// checkPaths covers the node, a Service and a change of labels.
func (n *policyNode) checkPaths() {
	inNamespace(n.namespace, func() { // port 8080 of any address leads to db
		conn, table := &nftables.Conn{}, &nftables.Table{Name: "service", Family: nftables.TableFamilyIPv4}
		conn.AddTable(table)
		for hook, rule := range map[*nftables.ChainHook]clause{
			nftables.ChainHookPrerouting: append(portBetween(unix.IPPROTO_TCP, 8080, 8080),
				&expr.Immediate{Register: 1, Data: []byte{10, 244, 1, 2}}, &expr.Immediate{Register: 2, Data: []byte{0, 80}},
				&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1, RegProtoMin: 2}),
			nftables.ChainHookPostrouting: append(fromSide.linkIs(n.db.link), &expr.Masq{}),
		} {
			chain := &nftables.Chain{Table: table, Name: fmt.Sprint(*hook), Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: nftables.ChainPriorityNATDest}
			conn.AddRule(&nftables.Rule{Table: table, Chain: conn.AddChain(chain), Exprs: rule})
		}
		orPanic(0, conn.Flush())
	})
	n.await(n.web, "10.96.0.5:8080", true)
	n.await(n.db, "10.96.0.5:8080", true)
	n.refused(n.other, "10.96.0.5:8080")
	n.await(&rawHost{namespace: n.namespace}, "10.244.1.2:80", true)
	n.await(&rawHost{namespace: n.namespace}, "[fd10:1::2]:80", true)
	n.tn.serve(n.namespace, "node", ":80")
	for _, address := range []string{n.ip + ":80", "[fd10:1::1]:80", apiAddress + ":6443"} {
		n.await(n.web, address, true)
		n.refused(n.db, address)
	}
	for _, app := range []string{"web", "other"} {
		n.send(http.MethodPatch, podsPath+"/other", "metadata: {labels: {app: "+app+"}}")
		n.await(n.other, "10.244.1.2:80", app == "web")
	}
}

// checkRestarts kills the agent under traffic.
func (n *policyNode) checkRestarts() {
	t := n.tn.t
	for range 3 {
		n.restart("--network-policies")
		for code, end := 0, time.Now().Add(defaultTimeout); code != http.StatusOK; code, _ = n.get("/readyz") {
			for range 50 {
				if !n.web.delivers(t, n.db, 0, unix.IPPROTO_TCP, 80, true) || n.other.delivers(t, n.db, 0, unix.IPPROTO_TCP, 80, false) {
					t.Fatal("a packet got the wrong verdict during a restart")
				}
			}
			if time.Now().After(end) {
				t.Fatal("the agent does not become ready")
			}
		}
	}
	if n.tracked("10.244.1.3") == nil {
		t.Error("a restart deleted the connections of a running Pod")
	}
}

// checkReusedAddresses gives the address of web to another Pod while the agent is down, and ends a Pod of another node.
func (n *policyNode) checkReusedAddresses() {
	n.send(http.MethodPatch, podsPath+"/web/status", "status: {podIP: 10.244.1.3, podIPs: [{ip: 10.244.1.3}]}")
	stop(n.agent)
	n.tn.must("ip", "-n", n.namespace, "link", "del", n.web.link)
	heir := n.startPod("heir", "other", 3)
	n.await(&rawHost{namespace: n.namespace}, "10.244.1.3:80", true)
	n.refused(heir, "10.244.1.2:80")
	n.refused(n.other, "10.244.1.3:80")
	n.restart("--network-policies")
	n.awaitHealth("ok\n", true)
	if err := n.tracked("10.244.1.3"); err != nil {
		n.tn.t.Error(err)
	}
	n.await(n.other, "10.244.1.3:80", true)
	n.refused(heir, "10.244.1.2:80")
	n.web = n.startPod("web2", "web", 5)
	n.await(n.web, "10.244.1.2:80", true)

	remote := n.tn.attach(n.namespace, "remote", "10.244.2.2", "fd10:2::2")
	n.send(http.MethodPatch, podsPath+"/web/status", "status: {podIP: 10.244.2.2, podIPs: [{ip: 10.244.2.2}]}")
	n.await(remote, "10.244.1.2:80", true)
	n.send(http.MethodPatch, podsPath+"/web/status", "status: {phase: Succeeded}")
	n.tn.eventuallyWithin(time.Minute, "connections of a finished Pod", func() error { return n.tracked("10.244.2.2") })
	n.refused(remote, "10.244.1.2:80")
}

func (n *policyNode) tracked(source string) (err error) {
	inNamespace(n.namespace, func() {
		for _, flow := range orPanic(netlink.ConntrackTableList(netlink.ConntrackTable, unix.AF_INET)) {
			if flow.Forward.SrcIP.String() == source {
				err = fmt.Errorf("the node tracks %s", flow)
			}
		}
	})
	return err
}

func (n *policyNode) send(method, path, text string) string {
	n.tn.t.Helper()
	code, body := n.tn.request(method, path, orPanic(yaml.YAMLToJSON([]byte(text))))
	if code/100 != 2 {
		n.tn.t.Fatalf("%s %s: %d %s", method, path, code, body)
	}
	return body
}

// startPod does the work of a container runtime. The Pod's status has no address, as during a postStart hook.
func (n *policyNode) startPod(name, app string, number int) *rawHost {
	created := n.send(http.MethodPost, podsPath, "{metadata: {name: "+name+", labels: {app: "+app+"}}, spec: {containers: [{name: c, image: c}]}}")
	h := n.tn.attach(n.namespace, "veth"+name, fmt.Sprint("10.244.1.", number), fmt.Sprint("fd10:1::", number))
	n.tn.write("results/slipway-"+name+"-eth0", cniResult(h.link, string(objectOf[corev1.Pod]("%s", created).UID)))
	inNamespace(h.namespace, func() {
		listener := orPanic(net.Listen("tcp", "[::]:80"))
		n.tn.t.Cleanup(func() { listener.Close() })
	})
	return h
}

func (n *policyNode) restart(args ...string) {
	if n.agent != nil {
		stop(n.agent)
	}
	n.run(append(args, "--cni-results-dir", n.tn.path("results"), "--run-dir", n.tn.path("run"))...)
}

// awaitHealth waits for an answer of /readyz, and for whether the CNI configuration would start a Pod.
func (n *policyNode) awaitHealth(want string, podsStart bool) {
	n.tn.t.Helper()
	n.tn.eventually("health", func() error {
		_, body := n.get("/readyz")
		config, _ := os.ReadFile(n.tn.path("a/net.d/" + conflistName))
		gate := n.tn.path("run/" + gateName)
		_, missing := os.Stat(gate)
		if !strings.Contains(body, want) || podsStart != (missing == nil || !strings.Contains(string(config), `"resolvConf": "`+gate)) {
			return fmt.Errorf("got %q, gate exists: %v, %s; want %q, Pods start: %v", body, missing == nil, config, want, podsStart)
		}
		return nil
	})
}

func (h *rawHost) connects(address string) (connected bool) {
	inNamespace(h.namespace, func() {
		c, err := net.DialTimeout("tcp", address, 100*time.Millisecond)
		if connected = err == nil; connected {
			c.Close()
		}
	})
	return connected
}

func (n *policyNode) await(from *rawHost, address string, want bool) {
	n.tn.t.Helper()
	n.tn.eventuallyWithin(time.Minute, from.namespace+" to "+address, func() error {
		if from.connects(address) != want {
			return fmt.Errorf("want connected=%v", want)
		}
		return nil
	})
}

func (n *policyNode) refused(from *rawHost, address string) {
	n.tn.t.Helper()
	if from.connects(address) {
		n.tn.t.Errorf("%s has connected to %s", from.namespace, address)
	}
}
