// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/providers/access"
)

var newFiles = map[string]string{
	"/etc/kubernetes/manifests/kube-apiserver.yaml": "good", "/var/lib/kubelet/kubeadm-flags.env": "good", "/etc/with blank": "new",
	"/etc/good": "new", "/etc/removed": "", "/etc/broken": "", "/var/lib/slipway/host/update/etcd-before-upgrade.db": "data",
}

func TestUpdate(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.do("", "cleanup", "other")
	n.expect("good", inplace.NodePrepared, "", oldFiles)
	n.expect("other", inplace.NodeUnprepared, "", nil)
	n.do("", "start", "good", "false")
	calls := n.read("/calls")
	if !regexp.MustCompile(`(?s)stop kubelet.*SIGTERM kube-apiserver.*SIGTERM etcd.*start kubelet`).MatchString(calls) || strings.Contains(calls, "SIGKILL") {
		t.Errorf("the API server must stop between the kubelet and etcd, without a kill:\n%s", calls)
	}
	if n.do("", "start", "good", "false"); n.read("/calls") != calls {
		t.Error("a second start has an effect")
	}
	n.expect("good", inplace.NodeSucceeded, "", newFiles)
	n.do("", "cleanup", "good")
	n.expect("good", inplace.NodeUnprepared, "", newFiles)
	n.expect("good", inplace.NodeUnprepared, "", map[string]string{unitPaths[0]: "", "/var/lib/slipway/host/update/old/paths": ""})
}

func TestContainerThatIgnoresSIGTERM(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.write("/ignored", "SIGTERM\n")
	n.do("", "start", "good", "false")
	n.expect("good", inplace.NodeSucceeded, "", newFiles)
	signals := strings.Join(regexp.MustCompile(`SIG\w+ \S+`).FindAllString(n.read("/calls"), -1), ", ")
	if want := "SIGTERM kube-apiserver, SIGKILL kube-apiserver, SIGTERM etcd, SIGKILL etcd"; signals != want {
		t.Errorf("the signals are %s; want %s", signals, want)
	}
}

func TestContainerThatNeverEnds(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.write("/ignored", "SIGTERM\nSIGKILL\n")
	n.do("", "start", "good", "false")
	n.expect("good", inplace.NodeFailed, "a container does not end; reboot the machine", oldFiles)
}

func TestFencedMachineStartsNoUnit(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.write("/etc/kubernetes/fenced/.begun", "")
	for _, command := range []string{"start", "rollback"} {
		if err := n.try("", command, "good", "false"); err == nil || !strings.Contains(err.Error(), "has fenced the machine") {
			t.Errorf("%s: %v", command, err)
		}
	}
	n.expect("good", inplace.NodePrepared, "", oldFiles)
}

func TestRenewalRestartsUnchangedComponents(t *testing.T) {
	for _, certificates := range []string{"", "/pki"} {
		t.Run(certificates, func(t *testing.T) {
			n := newTestNode(t)
			n.write("/etc/kubernetes/manifests/etcd.yaml", "    image: new\n")
			n.prepare("old")
			n.write(access.UpdateFolder+"/settings", "components='etcd kube-apiserver' certificates="+certificates)
			n.do("", "start", "old", "false")
			n.expect("old", inplace.NodeSucceeded, "", nil)
			for _, call := range []string{"kubeadm certs renew all", "SIGTERM kube-apiserver", "SIGTERM etcd"} {
				if calls := n.read("/calls"); strings.Contains(calls, call) != (certificates != "") {
					t.Errorf("%s must occur only with a renewal:\n%s", call, calls)
				}
			}
		})
	}
}

func TestKilledUnitContinuesAndKeepsTheOldFiles(t *testing.T) {
	for call := 4; call < 30; call += 8 {
		t.Run(fmt.Sprint(call), func(t *testing.T) {
			n := newTestNode(t)
			n.prepare("good")
			n.write("/kill", fmt.Sprint(call))
			n.do("", "start", "good", "false")
			n.expect("good", inplace.NodeSucceeded, "", map[string]string{access.UpdateFolder + "/starts": "2\n"})
			n.expect("good", inplace.NodeSucceeded, "", newFiles)
			n.do("", "rollback", "good")
			n.expect("good", inplace.NodeRolledBack, "", oldFiles)
		})
	}
}

func TestRollback(t *testing.T) {
	for _, test := range []struct{ id, irreversible, problem string }{
		{"bad", "true", "the kubelet keeps exiting: unknown flag: --bad"}, // etcd has not started
		{"broken", "false", "kube-apiserver keeps exiting"},
		{"offline", "false", "the kubelet does not reach the API server"},
		{"hung", "false", "kube-apiserver does not become ready"},
		{"absent", "false", "the kubelet does not start kube-apiserver"},
		{"full", "true", "writing files failed: cat: "},
	} {
		t.Run(test.id, func(t *testing.T) {
			n := newTestNode(t)
			n.prepare(test.id)
			n.do("", "start", test.id, test.irreversible)
			n.expect(test.id, inplace.NodeRolledBack, test.problem, oldFiles)
			if n.read("/etc/"+test.id) != "" || strings.Contains(n.read("/calls"), "stop kubelet") == (test.id == "full") {
				t.Errorf("the new file must be gone, and only a later failure may restart the kubelet:\n%s", n.read("/calls"))
			}
		})
	}
}

func TestNoReturnAfterTheNewEtcd(t *testing.T) {
	n := newTestNode(t)
	for _, id := range []string{"broken", "bad"} {
		n.prepare(id)
		n.do("", "start", id, "true")
		n.expect(id, inplace.NodeFailed, "the new etcd has started", map[string]string{"/etc/kubernetes/manifests/etcd.yaml": "    image: new\n"})
		n.do("", "cleanup", id)
	}
	n.prepare("good")
	n.do("", "start", "good", "true")
	n.expect("good", inplace.NodeSucceeded, "", newFiles)
}

func TestRefusals(t *testing.T) {
	n := newTestNode(t)
	refused := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
	refused(n.try("", "begin", "good", "999999999999", "base"), "free some space")
	n.do("", "begin", "good", "1", "base")
	refused(n.try("settings", "finish", "good", "0"), "cut off")
	refused(n.try("", "start", "good", "false"), "not prepared")
	n.write(access.UpdateFolder+"/state", "Running")
	refused(n.try("", "begin", "other", "1", "base"), "another update still runs")
	refused(n.try("", "cleanup", "good"), "still runs")
	n.do("", "abort", "any")
	n.expect("good", inplace.NodeFailed, "a restore of etcd", oldFiles)
}

func TestDescribeFailure(t *testing.T) {
	for log, want := range map[string]string{
		`E0101 00:00:00.1 7 run.go:1] err="invalid argument \"secret\" for \"--max-pods\" flag: parsing \"secret\""`: `err="invalid value for --max-pods`,
		"invalid value \"secret\" for flag -quota: parse error\nUsage:":                                              "invalid value for -quota",
		"Error: first\nError: token=secret\nUsage:":                                                                  "Error: token=[redacted]",
		`{"level":"fatal","ts":"1","msg":"failed","error":"cause","stacktrace":"long"}`:                              `"msg":"failed","error":"cause"`,
		strings.Repeat("ä", 1000): strings.Repeat("ä", 397) + " ...",
	} {
		if got := describeFailure("p\n" + log); got != "p: "+want {
			t.Errorf("got %q; want %q", got, want)
		}
	}
}
