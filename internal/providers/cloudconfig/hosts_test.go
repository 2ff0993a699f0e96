// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func (n *localNode) bootstrap(steps ...Step) {
	n.t.Helper()
	if err := Start(n.t.Context(), n, steps, time.Minute); err != nil {
		n.t.Fatal(err)
	}
	if state, err := ReadState(n.t.Context(), n); err != nil || state.Phase != Succeeded {
		n.t.Fatalf("%s: %v\n%s", state, err, state.Output)
	}
}

func TestKubeadmAcceptsOnlyEmptyDisks(t *testing.T) {
	for _, test := range []struct {
		command, folder, entries string
		accepted                 bool
	}{
		{"init", "/var/lib/etcd", "lost+found", true},
		{"join " + ignoreFlag + "Swap", "/var/lib/etcd", "lost+found", true},
		{"join", "/data/etcd", "lost+found", true},
		{"join", "/data/etcd", "lost+found member", false},
		{"init", "/var/lib/etcd", "lost+found .hidden", false},
		{"join phase kubelet-start", "/var/lib/etcd", "lost+found", false},
	} {
		node := newLocalNode(t)
		node.write("bin/kubeadm", "#!/bin/sh\necho \"$@\" > \"$ROOT/arguments\"")
		node.write("proc/self/mounts", node.relocate("/dev/sdb /data/etcd ext4 rw 0 0\n"))
		node.bootstrap(
			Command{Origin: "runcmd[0]", Shell: fmt.Sprintf("mkdir -p %[1]s && cd %[1]s && mkdir %[2]s", test.folder, test.entries)},
			Command{Origin: "runcmd[1]", Shell: "kubeadm " + test.command + " --config /run/kubeadm/a.yaml"})
		got, flag := node.read("arguments"), ignoreFlag+"DirAvailable-"+strings.ReplaceAll(node.root+test.folder, "/", "-")+","
		if strings.Contains(got, flag) != test.accepted || !strings.HasSuffix(got, " --config /run/kubeadm/a.yaml\n") {
			t.Errorf("%+v: kubeadm %s", test, got)
		}
	}
}

func TestKeepNodeName(t *testing.T) {
	for flags, want := range map[string]string{"--v=2": `"--provider-id=x --hostname-override=web1"`, "--hostname-override=own": `"--provider-id=x"`} {
		node := newLocalNode(t)
		node.write("bin/uname", "#!/bin/sh\necho Web1")
		node.write("var/lib/kubelet/kubeadm-flags.env", "KUBELET_KUBEADM_ARGS="+flags)
		node.bootstrap(KubeletArgument{Name: "provider-id", Value: "x"}, KeepNodeName{})
		if got := node.read("etc/default/kubelet"); !strings.HasSuffix(got, want+"\n") {
			t.Errorf("with %s: want %s at the end of\n%s", flags, want, got)
		}
	}
}

func TestMessagesHaveNoTerminalCodes(t *testing.T) {
	for text, want := range map[string]string{
		"\x1b[31;1m[ERROR]\x1b[0m: not empty":   "[ERROR]: not empty",
		"\x1b]8;;file:///a\x1b\\unit\x1b]8;;\a": "unit",
		"\x1b[?25l\x1b[2Kdone\x1b(B\x1b[m":      "done",
		"cut \x1b[3":                            "cut ",
		`err="\x1b[31mfailed\u001b[0m"`:         `err="failed"`,
		"\x1b[1mabcdef.0123456789abcdef\x1b[0m": redactedText,
		"runcmd[0m] [31m":                       "runcmd[0m] [31m",
	} {
		if got := Redact(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
