// SPDX-License-Identifier: Apache-2.0

package update

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const backlog, watches = "/proc/sys/net/core/somaxconn", "/proc/sys/fs/inotify/max_user_watches"

func newKernelNode(t *testing.T) *testNode {
	n := newTestNode(t)
	n.write(hostFolder+"/settings.json", "{}")
	n.write(backlog, "4096\n")
	n.write(watches, "524288\n")
	return n
}

// carryOut uses the work's Kubeadm as the ID.
func (n *testNode) carryOut(work protocol.Work) {
	n.t.Helper()
	n.do("begin", work.Kubeadm, "1", "base")
	work.Components = []string{node.Etcd, node.APIServer}
	input, _ := json.Marshal(work)
	expectError(n.t, n.try(string(input), "finish", work.Kubeadm), "")
	n.do("start", work.Kubeadm, "false")
}

// withSysctls removes the file for an empty text.
func withSysctls(mode, text string) protocol.Work {
	paths := []string{protocol.SysctlFile}
	if text == "" {
		return protocol.Work{Kubeadm: mode, Removed: paths}
	}
	return protocol.Work{Kubeadm: mode, Owned: paths, Written: paths, Kernel: protocol.Kernel{protocol.SysctlFile: text}}
}

func TestSysctlsFollowUpdatesAndRollbacks(t *testing.T) {
	const first, second = "net.core.somaxconn = 1\n", "net.core.somaxconn = 2\nfs.inotify.max_user_watches = 9\n"
	n := newKernelNode(t)
	host := n.open()
	installed.Note(host, watches)
	installed.Complete(host)
	installed.Settle(host)
	for _, step := range []struct{ mode, text, state, file, backlog, watches string }{
		{"broken", first, rolledBack, "", "4096", "524288"},
		{"old", first, succeeded, first, "1", "524288"},
		{"broken", second, rolledBack, first, "1", "524288"},
		{"old", second, succeeded, second, "2", "9"},
		{"broken", "", rolledBack, second, "2", "9"},
		{"old", "", succeeded, "", "4096", "524288"},
	} {
		n.calls = nil
		n.carryOut(withSysctls(step.mode, step.text))
		n.expect(step.mode, step.state, "", map[string]string{protocol.SysctlFile: step.file, backlog: step.backlog + "\n", watches: step.watches + "\n"})
		if calls := n.history(); strings.Contains(calls, "restart containerd") || step.mode == "old" && strings.Contains(calls, "SIGTERM") {
			t.Errorf("%+v restarts too much:\n%s", step, calls)
		}
		n.do("cleanup", step.mode)
		if damage, _ := installed.Inspect(host); fmt.Sprint(damage) != fmt.Sprint(protocol.Damage{}) {
			t.Errorf("%+v causes the finding %v", step, damage)
		}
	}
	n.expect("", "", "", map[string]string{protocol.KernelRecord: ""})
}

func TestUnknownSysctlIsRefusedBeforeAnyChange(t *testing.T) {
	n := newKernelNode(t)
	n.carryOut(withSysctls("old", "net.core.somaxconn = 1\nnet.core.unknown = 1\n"))
	n.expect("old", rolledBack, "has no sysctl net.core.unknown", map[string]string{protocol.SysctlFile: "", backlog: "4096\n"})
	if n.history() != "" {
		t.Errorf("a refused update has run:\n%s", n.history())
	}
}

func TestKillBeforeEachChangeOfTheKernel(t *testing.T) {
	const changes = 150
	for fuse := 1; fuse <= changes; fuse++ {
		t.Run(fmt.Sprint(fuse), func(t *testing.T) {
			n := newKernelNode(t)
			n.fuse = fuse
			n.carryOut(withSysctls("old", "net.core.somaxconn = 1\n"))
			n.expect("old", succeeded, "", map[string]string{backlog: "1\n"})
			n.do("rollback", "old")
			n.expect("old", rolledBack, "", map[string]string{backlog: "4096\n", protocol.SysctlFile: "", protocol.KernelRecord: ""})
			if fuse == changes && n.fuse < 0 {
				t.Errorf("%d more changes need a test", -n.fuse)
			}
		})
	}
}

func TestWhichFilesRestartContainerd(t *testing.T) {
	const dropIn = "/etc/containerd/conf.d/own.toml"
	for name, test := range map[string]struct {
		work protocol.Work
		want bool
	}{
		"drop-in":           {protocol.Work{Removed: []string{dropIn}}, true},
		"unchanged drop-in": {protocol.Work{Owned: []string{dropIn}, Written: []string{dropIn}}, false},
		"certificate":       {protocol.Work{Removed: []string{"/etc/removed"}}, true},
		"audit policy":      {protocol.Work{Removed: []string{protocol.ControlPlaneFolder + "/audit"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			for _, path := range []string{dropIn, "/etc/containerd/conf.d/foreign.toml", protocol.ControlPlaneFolder + "/audit"} {
				n.write(path, "text")
			}
			test.work.Kubeadm = "old"
			n.carryOut(test.work)
			n.expect("old", succeeded, "", map[string]string{"/etc/containerd/conf.d/foreign.toml": "text"})
			if strings.Contains(n.history(), "restart containerd") != test.want {
				t.Errorf("the calls are:\n%s", n.history())
			}
		})
	}
}
