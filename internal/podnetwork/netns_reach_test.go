// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// TestNetnsJoinWithoutUDP has a router that passes only TCP to the new node 2.
func TestNetnsJoinWithoutUDP(t *testing.T) {
	s := newSite(t)
	s.add(1, 1, 24)
	s.add(2, 2, 24)
	s.nodes[0].Ready = true
	s.sh("router", `nft 'add table inet wall; add chain inet wall a { type filter hook forward priority 0; }
add rule inet wall a oifname br2 meta l4proto udp drop'`)
	s.certificates()
	client := s.clientIn("slt-n2")
	s.runAgent(1)
	s.startAgent(2)
	s.awaitAnswer(client, "no other node answers on UDP port 8483")
	time.Sleep(4 * probeTick)
	if hasConflist(s.confDir) {
		t.Fatal("the node would become Ready")
	}
	s.sh("router", "nft delete table inet wall")
	s.awaitConfiguration()
	s.connected(1, 2, vx4, vx6)

	t.Log("a node that starts before its peer knows it does not wait for the next round")
	stop(s.agents[1])
	s.startAgent(2)
	folder := s.confDir
	s.awaitAnswer(client, "no other node answers")
	s.runAgent(1)
	s.confDir = folder
	began := time.Now()
	s.awaitConfiguration()
	t.Logf("the proof took %s", time.Since(began).Round(time.Millisecond))
}

func TestNetnsEncryptedJoinWithoutUDP(t *testing.T) {
	s := newEncryptedSite(t)
	s.certificates()
	for n := 1; n <= 2; n++ {
		s.add(n, n, 24)
		s.startDevice(n)
	}
	s.nodes[0].Ready = true
	s.register(s.nodes...)
	s.runIn(1, encryptionRequired)
	s.publishes(1, encryptionRequired, "")
	s.sh("router", `nft 'add table inet wall; add chain inet wall a { type filter hook forward priority 0; }
add rule inet wall a oifname br2 meta l4proto udp drop'`)
	s.runIn(2, encryptionRequired)
	s.confDir = s.path("n2/net.d")
	s.awaitAnswer(s.clientIn("slt-n2"), "no other node answers on UDP port 8484")
	time.Sleep(4 * probeTick)
	if hasConflist(s.confDir) {
		t.Fatal("the node would become Ready")
	}
	s.sh("router", "nft delete table inet wall")
	s.awaitConfiguration()
	s.encrypted(1, 2)

	s.add(3, 2, 24)
	s.startDevice(3)
	s.register(s.nodes...)
	began := time.Now()
	s.runIn(3, encryptionRequired)
	s.confDir = s.path("n3/net.d")
	s.awaitConfiguration()
	t.Logf("with open ports, the start and the proof took %s", time.Since(began).Round(time.Millisecond))
}

// TestNetnsJoinWithoutDefaultRoute has a host from which no Service can be tried.
func TestNetnsJoinWithoutDefaultRoute(t *testing.T) {
	const inside = "SLIPWAY_TEST_WITHOUT_ROUTES"
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("the test creates a network namespace and needs root; set SLIPWAY_TEST_NETNS=1")
	}
	if os.Getenv(inside) == "" {
		cmd := exec.CommandContext(t.Context(), "unshare", "--net", os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), inside+"=1")
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, output)
		}
		return
	}
	changed := newWakeup()
	trial := startAPITrial(t.Context(), &checker{service: netip.MustParseAddrPort("10.96.0.1:443")}, changed.send)
	pauseOrWake(t.Context(), proxyPatience/3, changed)
	if trial.problem() != "" {
		t.Error("the node stays NotReady: " + trial.problem())
	}
}

// TestNetnsExclusion runs the agents against an API server, with the rights and the policy of the manifest.
func TestNetnsExclusion(t *testing.T) {
	tn := newTestNetwork(t)
	tn.grantReach()
	var machines []*testMachine
	for i, name := range []string{"a", "b", "c"} {
		m := tn.addMachine(name, 10+i)
		tn.addNode(name, []string{m.ip}, fmt.Sprintf("10.244.%d.0/24", i+1))
		m.run("--credentials-dir", tn.credentialsOf(name))
		tn.expectCondition(name, "False", "")
		tn.setReady(name)
		machines = append(machines, m)
	}
	for _, m := range machines {
		tn.expectCondition(m.name, "False", reasonPeerAnswers)
	}
	tn.checkReachPolicy()
	wall := func(m *testMachine) {
		tn.must("ip", "netns", "exec", m.namespace, "nft", `add table inet wall; add chain inet wall a { type filter hook prerouting priority -300; }
add rule inet wall a meta l4proto udp drop`)
	}
	began := time.Now()
	wall(machines[2])
	tn.expectCondition("c", "True", reasonNoPeerAnswers)
	t.Logf("excluded after %s", time.Since(began).Round(time.Second))
	tn.awaitAnswer(tn.clientIn(machines[2].namespace), "no other node answers on UDP port 8483")
	tn.expectCondition("a", "False", reasonPeerAnswers)

	t.Log("all nodes lose each other")
	wall(machines[1])
	for _, m := range machines {
		tn.expectCondition(m.name, "False", reasonNoPeerAnswers)
	}
	for _, m := range machines[1:] {
		tn.must("ip", "netns", "exec", m.namespace, "nft", "delete table inet wall")
	}
	for _, m := range machines {
		tn.expectCondition(m.name, "False", reasonPeerAnswers)
	}
}

func (tn *testNetwork) awaitAnswer(client *http.Client, part string) {
	tn.t.Helper()
	tn.eventually("the readiness probe says: "+part, func() error {
		response, err := client.Get("http://127.0.0.1:10283/readyz")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), part) {
			return errors.New(string(text))
		}
		return nil
	})
}

func (tn *testNetwork) grantReach() {
	for doc := range strings.SplitSeq(string(orPanic(os.ReadFile("../../deploy/network/reach.yaml"))), "\n---\n") {
		var head struct{ APIVersion, Kind string }
		object := orPanic(yaml.YAMLToJSON([]byte(doc)))
		_ = json.Unmarshal(object, &head)
		resource := strings.Replace(strings.ToLower(head.Kind)+"s", "policys", "policies", 1)
		if code, body := tn.request(http.MethodPost, "/apis/"+head.APIVersion+"/"+resource+"?fieldValidation=Strict", object); code != http.StatusCreated {
			tn.t.Fatalf("create the %s: %d %s", head.Kind, code, body)
		}
	}
}

// credentialsOf returns a folder with a token that is bound to a Node, as that of a Pod is.
func (tn *testNetwork) credentialsOf(name string) string {
	code, body := tn.request(http.MethodPost, "/api/v1/namespaces/kube-system/serviceaccounts/slipway-network/token",
		fmt.Appendf(nil, `{"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Node", "name": %q}}}`, name))
	var answer struct{ Status struct{ Token string } }
	if err := json.Unmarshal([]byte(body), &answer); err != nil || code != http.StatusCreated {
		tn.t.Fatalf("request a token: %d %s", code, body)
	}
	tn.write(name+"/credentials/ca.crt", string(orPanic(os.ReadFile(tn.path("server.crt")))))
	return filepath.Dir(tn.write(name+"/credentials/token", answer.Status.Token))
}

func (tn *testNetwork) patchStatus(token, name, patch string) (int, string) {
	request := orPanic(http.NewRequest(http.MethodPatch, "https://"+apiAddress+":6443/api/v1/nodes/"+name+"/status", strings.NewReader(patch)))
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/strategic-merge-patch+json"}}
	response := orPanic(tn.client.Do(request))
	defer response.Body.Close()
	return response.StatusCode, string(orPanic(io.ReadAll(response.Body)))
}

func (tn *testNetwork) setReady(name string) {
	const status = `{"status": {"conditions": [{"type": "Ready", "status": "True", "lastHeartbeatTime": "2026-01-02T03:04:05Z"}], "capacity": {"cpu": "2"},
"images": [{"names": ["a"], "sizeBytes": 1}], "nodeInfo": {"kubeletVersion": "v1.37.0"}}}`
	if code, body := tn.patchStatus(adminToken, name, status); code != http.StatusOK {
		tn.t.Fatalf("%d %s", code, body)
	}
}

// expectCondition accepts any reason for an empty one.
func (tn *testNetwork) expectCondition(name, status, reason string) {
	tn.t.Helper()
	tn.eventuallyWithin(2*time.Minute, fmt.Sprintf("Node %s has %s %s", name, status, reason), func() error {
		_, body := tn.request(http.MethodGet, "/api/v1/nodes/"+name, nil)
		var n corev1.Node
		_ = json.Unmarshal([]byte(body), &n)
		for _, c := range n.Status.Conditions {
			if c.Type == corev1.NodeNetworkUnavailable && string(c.Status) == status && cmp.Or(reason, c.Reason) == c.Reason {
				return nil
			}
		}
		return fmt.Errorf("it has %+v", n.Status.Conditions)
	})
}

func (tn *testNetwork) checkReachPolicy() {
	token := string(orPanic(os.ReadFile(tn.path("a/credentials/token"))))
	for _, c := range [][2]string{
		{"b", `{"status": {"conditions": [{"type": "NetworkUnavailable", "status": "True"}]}}`},
		{"a", `{"status": {"conditions": [{"type": "Ready", "status": "False"}]}}`},
		{"a", `{"status": {"conditions": null}}`},
		{"a", `{"status": {"addresses": [{"type": "ExternalIP", "address": "192.168.77.99"}]}}`},
		{"a", `{"status": {"capacity": {"cpu": "9"}}}`},
		{"a", `{"status": {"images": null}}`},
		{"a", `{"status": {"volumesInUse": ["a"]}}`},
		{"a", `{"metadata": {"labels": {"a": "b"}}}`},
		{"a", `{"metadata": {"annotations": {"a": "b"}}}`},
	} {
		if code, body := tn.patchStatus(token, c[0], c[1]); !strings.Contains(body, "an agent of the Pod network can change only") {
			tn.t.Errorf("the agent of Node a sends %s for Node %s: %d %.300s", c[1], c[0], code, body)
		}
	}
}
