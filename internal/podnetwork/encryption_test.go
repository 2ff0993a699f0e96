// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func withKey(n node, mode string, key byte) node {
	n.WireGuard = publication{Mode: mode, Key: base64.StdEncoding.EncodeToString(slices.Repeat([]byte{key}, 32))}
	return n
}

func TestPeersOfEncryption(t *testing.T) {
	self := withKey(testNode("self", 1, "10.0.0.1", "10.244.1.0/24"), encryptionOptional, 1)
	nodes := []node{
		self,
		withKey(testNode("requires", 2, "10.0.0.2", "10.244.2.0/24"), encryptionRequired, 2),
		withKey(testNode("copies", 3, "10.0.0.3", "10.244.3.0/24"), encryptionRequired, 2),
		withKey(testNode("earlier", 4, "10.0.0.4", "10.244.4.0/24"), encryptionRequired, 4),
		withKey(testNode("later", 5, "10.0.0.4", "10.244.5.0/24"), encryptionOptional, 5),
		withKey(testNode("on this host", 0, "10.0.0.1", "10.244.6.0/24"), encryptionRequired, 6),
		withKey(testNode("zero", 7, "10.0.0.7", "10.244.7.0/24"), encryptionRequired, 0),
		testNode("new", 8, "10.0.0.8", "10.244.8.0/24"),
	}
	for required, want := range map[bool]string{
		false: "[requires true later false] [self later new] [10.244.6.0/24 10.244.3.0/24 10.244.4.0/24 10.244.7.0/24] false 1",
		true:  "[requires true later true] [self] [10.244.6.0/24 10.244.3.0/24 10.244.4.0/24 10.244.7.0/24 10.244.8.0/24] false 1",
	} {
		p := planEncryption(self, required, nodes)
		var peers, plain []any
		for _, peer := range p.Peers {
			peers = append(peers, peer.Name, peer.Used)
		}
		for _, n := range p.Plain {
			plain = append(plain, n.Name)
		}
		if got := fmt.Sprint(peers, plain, p.Closed, p.Complete, len(p.Problems)); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestSizeFollowsThePath(t *testing.T) {
	p := &sizePath{limit: 1440, size: 1440}
	for _, step := range []struct{ passes, rounds, want int }{{1440, 1, 1440}, {1340, 2, 1440}, {1440, 1, 1440}, {1340, 4, 1328}, {0, 9, 1328}, {1500, 1, 1440}} {
		for range step.rounds {
			p.asked, p.wait = false, 0
			for _, size := range p.tick() {
				if size <= step.passes {
					p.largest = max(p.largest, size)
				}
			}
			p.endRound()
		}
		if p.size != step.want || step.passes == 0 && p.answers() {
			t.Fatalf("after %v, the path is %+v", step, p)
		}
	}
}

func TestKeyBelongsToOneNode(t *testing.T) {
	dir := t.TempDir()
	public := func(uid string) string {
		_, key, err := privateKey(dir, uid)
		if info, _ := os.Stat(filepath.Join(dir, keyFile)); err != nil || info.Mode() != 0o600 {
			t.Fatal(err, info)
		}
		return key
	}
	if first := public("a"); public("a") != first || public("b") == first || public("a") == first {
		t.Error("a key changes for the same Node, or stays for another")
	}
}

// TestNetnsPublication runs the whole program on an API server. It needs no WireGuard, because a node without it publishes that.
func TestNetnsPublication(t *testing.T) {
	tn := newTestNetwork(t)
	m := tn.addMachine("a", 11)
	tn.addNode("a", []string{m.ip}, "10.244.1.0/24")
	run := func(mode string, wanted bool) {
		m.run("--encryption="+mode, "--pod-ranges=10.244.0.0/16", "--state-dir", tn.path("a"), "--run-dir", tn.path("a"))
		defer stop(m.agent)
		if wanted { // the right comes after the agent
			tn.request(http.MethodPatch, "/apis/rbac.authorization.k8s.io/v1/clusterroles/slipway-network",
				[]byte(`{"rules":[{"apiGroups":[""],"resources":["nodes"],"verbs":["get","list","watch","patch"]}]}`))
		}
		tn.eventually("the annotation in the mode "+mode, func() error {
			_, body := tn.request(http.MethodGet, "/api/v1/nodes/a", nil)
			if strings.Contains(body, `"`+publicationKey+`"`) != wanted || wanted && !strings.Contains(body, mode+`\",\"key\":`) {
				return fmt.Errorf("the Node is %s", body)
			}
			return nil
		})
	}
	run(encryptionOptional, true)
	run(encryptionRequired, true)
	run(encryptionOff, false)
}
