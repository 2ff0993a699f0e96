// SPDX-License-Identifier: Apache-2.0

package update

import (
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestUpdate(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.do("cleanup", "other")
	n.expect("good", prepared, "", oldFiles)
	n.expect("other", "", "", nil)
	n.do("start", "good", "false")
	calls := n.history()
	if !regexp.MustCompile(`(?s)stop kubelet.*SIGTERM kube-apiserver.*SIGTERM etcd.*start kubelet`).MatchString(calls) || strings.Contains(calls, "SIGKILL") {
		t.Errorf("the API server must stop between the kubelet and etcd, without a kill:\n%s", calls)
	}
	if n.do("start", "good", "false"); n.history() != calls {
		t.Error("a second start has an effect")
	}
	n.expect("good", succeeded, "", newFiles)
	n.do("cleanup", "good")
	n.expect("good", "", "", newFiles)
	n.expect("good", "", "", map[string]string{protocol.UnitFile: "", savedList: ""})
}

func TestContainerThatIgnoresSIGTERM(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.ignored = []syscall.Signal{syscall.SIGTERM}
	n.do("start", "good", "false")
	n.expect("good", succeeded, "", newFiles)
	signals := strings.Join(regexp.MustCompile(`SIG\w+ \S+`).FindAllString(n.history(), -1), ", ")
	if want := "SIGTERM kube-apiserver, SIGKILL kube-apiserver, SIGTERM etcd, SIGKILL etcd"; signals != want {
		t.Errorf("the signals are %s; want %s", signals, want)
	}
}

func TestContainerThatNeverEnds(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.ignored = []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL}
	n.do("start", "good", "false")
	n.expect("good", failed, "reboot the machine", oldFiles)
}

func TestFencedMachineStartsNoUnit(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.write(node.Fenced+"/.begun", "")
	expectError(t, n.try("", "start", "good", "false"), "has fenced the machine")
	expectError(t, n.try("", "rollback", "good"), "has fenced the machine")
	n.expect("good", prepared, "", oldFiles)
}

func TestRenewalRestartsUnchangedComponents(t *testing.T) {
	for _, certificates := range []string{"", "/pki"} {
		t.Run(certificates, func(t *testing.T) {
			n := newTestNode(t)
			n.prepare("old", certificates)
			n.do("start", "old", "false")
			n.expect("old", succeeded, "", nil)
			for _, call := range []string{"kubeadm certs renew all", "SIGTERM kube-apiserver", "SIGTERM etcd"} {
				if strings.Contains(n.history(), call) != (certificates != "") {
					t.Errorf("%s must occur only with a renewal:\n%s", call, n.history())
				}
			}
		})
	}
}

func TestKillBeforeEachChange(t *testing.T) {
	const changes = 175
	for fuse := 1; fuse <= changes; fuse++ {
		t.Run(fmt.Sprint(fuse), func(t *testing.T) {
			n := newTestNode(t)
			n.prepare("good")
			n.fuse = fuse
			n.do("start", "good", "false")
			n.expect("good", succeeded, "", newFiles)
			n.do("rollback", "good")
			n.expect("good", rolledBack, "", oldFiles)
			if fuse == changes && n.fuse < 0 {
				t.Errorf("%d more changes need a test", -n.fuse)
			}
		})
	}
}

func TestRollback(t *testing.T) {
	for _, test := range []struct{ id, irreversible, problem string }{
		{"bad", "true", "the kubelet keeps exiting\nunknown flag: --bad"}, // etcd has not started
		{"broken", "false", "kube-apiserver keeps exiting"},
		{"offline", "false", "the kubelet does not reach the API server"},
		{"hung", "false", "kube-apiserver does not become ready"},
		{"absent", "false", "the kubelet does not start kube-apiserver"},
		{"stale", "false", "kube-apiserver runs with other settings"},
		{"full", "true", "the disk is full"},
		{"killed", "true", "interrupted 20 times while writing files"},
	} {
		t.Run(test.id, func(t *testing.T) {
			n := newTestNode(t)
			n.prepare(test.id)
			n.do("start", test.id, test.irreversible)
			n.expect(test.id, rolledBack, test.problem, oldFiles)
			if n.tree.Exists("/etc/"+test.id) || strings.Contains(n.history(), "stop kubelet") == (test.id == "full") {
				t.Errorf("the new file must be gone, and only a later failure may restart the kubelet:\n%s", n.history())
			}
		})
	}
}

func (n *testNode) failTwiceAfterTheNewEtcd() {
	for _, id := range []string{"broken", "bad"} {
		n.prepare(id)
		n.do("start", id, "true")
		n.expect(id, failed, "the new etcd has started", map[string]string{etcdManifest: manifest(node.Etcd, "new", "--data-dir=/data")})
	}
}

func TestNoReturnAfterTheNewEtcd(t *testing.T) {
	n := newTestNode(t)
	n.failTwiceAfterTheNewEtcd()
	n.write("/data/member/snap/db", "converted")
	n.prepare("refused")
	n.do("cleanup", "refused")
	n.prepare("good")
	n.do("start", "good", "true")
	n.expect("good", succeeded, "", newFiles)
}

// revert does the steps of a restore.
func (n *testNode) revert() {
	fenced := n.open()
	Abort(fenced)
	fenced.Move(node.Manifests, node.Fenced)
	Revert(fenced)
	Revert(fenced)
	fenced.Move(node.Fenced, node.Manifests)
	expectError(n.t, fenced.Err, "")
}

func TestRevertReturnsToBeforeTheFirstAttempt(t *testing.T) {
	n := newTestNode(t)
	n.failTwiceAfterTheNewEtcd()
	n.revert()
	n.expect("bad", rolledBack, "", oldFiles)
	n.prepare("hung")
	n.do("start", "hung", "false")
	n.expect("hung", rolledBack, "", oldFiles)
}

// TestAttemptOfTheScript has the files as the script of earlier versions wrote them.
func TestAttemptOfTheScript(t *testing.T) {
	const unit = "ExecStart=/bin/sh /var/lib/slipway/host/update/new/update.sh unit\n"
	for state, end := range map[string]func(*testNode){
		"Prepared": func(n *testNode) {
			n.do("start", "7", "true")
			n.expect("7", succeeded, "", map[string]string{protocol.UnitFile: unit, folder + "/new/irreversible": "\n"})
			n.do("cleanup", "7")
			n.expect("7", "", "", map[string]string{protocol.UnitFile: "", savedList: ""})
		},
		"Running": func(n *testNode) {
			expectError(n.t, n.try("", "begin", "other", "1", "base"), "another update still runs")
			expectError(n.t, n.try("", "cleanup", "7"), "still runs")
			n.revert()
			n.expect("7", rolledBack, "a restore of etcd has stopped", oldFiles)
			if !strings.Contains(n.history(), "slipway.dev/before-update:7d3f2daabfd89730 a/b:1") {
				n.t.Errorf("the old image is not back:\n%s", n.history())
			}
		},
		"Failed": func(n *testNode) {
			n.prepare("hung")
			n.do("start", "hung", "false")
			n.expect("hung", failed, "the new etcd has started", nil)
			n.prepare("good")
			n.do("start", "good", "true")
			n.expect("good", succeeded, "", newFiles)
		},
	} {
		t.Run(state, func(t *testing.T) {
			n := newTestNode(t)
			for name, text := range map[string]string{
				"new/id": "7\n", "new/state": state + "\n", "new/slipway-update.service": unit, "new/settings": "node='a' previous='v1.36.8' minor=true\n",
				"old/base": "base\n", "old/dirty": "\n", "old/crossed": "\n", "old/changed": "", "old/restarted": "kube-apiserver\n", "old/images": "a/b:1\n",
				"old/paths": "/etc/broken\n" + serverManifest + "\n", "old/tree" + serverManifest: oldFiles[serverManifest],
			} {
				n.write("/var/lib/slipway/host/update/"+name, text)
			}
			n.write("/etc/broken", "new")
			n.write(serverManifest, manifest(node.APIServer, "new", "--mode=other"))
			end(n)
		})
	}
}

func TestRefusals(t *testing.T) {
	n := newTestNode(t)
	expectError(t, n.try("", "begin", "good", "999999999999", "base"), "free some space")
	n.do("begin", "good", "1", "base")
	expectError(t, n.try(`{"Kubeadm": "`, "finish", "good"), "cut off")
	expectError(t, n.try("{}", "finish", "other"), "another process")
	expectError(t, n.try("", "start", "good", "false"), "not prepared")
	holder := n.open()
	holder.Locked(folder, 0, func() { expectError(t, n.try("", "cleanup", "good"), "does not end") })
	n.prepare("refused")
	n.do("start", "refused", "true")
	if n.expect("refused", rolledBack, "refuses the new settings\nits words", oldFiles); strings.Contains(n.history(), "systemctl") {
		t.Errorf("a refused update has run:\n%s", n.history())
	}
}

func TestOnlyAMinorUpgradeNeedsItsTrial(t *testing.T) {
	n := newTestNode(t)
	n.do("begin", "a", "1", "base")
	expectError(t, n.try(`{"Kubeadm": "untried", "Minor": true}`, "finish", "a"), "could not be tried")
	expectError(t, n.try(`{"Kubeadm": "untried"}`, "finish", "a"), "")
	if got := (&update{Node: n.open()}).progress("a"); got.State != prepared || !strings.Contains(got.Detail, "not fully tried") {
		t.Errorf("got %+v", got)
	}
}

func TestJoinedSettingsStay(t *testing.T) {
	const joined = "a\n- --initial-cluster=a,b\n- --initial-cluster-state=existing\n- --cluster-signing-cert-file=/p/ca-signer.crt\n"
	if got := withJoinedSettings(joined, "a\n- --initial-cluster=b\n- --cluster-signing-cert-file=/p/ca.crt\nnew"); got != joined+"new" {
		t.Error(got)
	}
}
