// SPDX-License-Identifier: Apache-2.0

package update

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const program, enoughMemory = "/usr/bin/kubelet", "MemAvailable: 2000000 kB"

func TestProgramsThatCameAhead(t *testing.T) {
	for name, test := range map[string]struct{ has, wants, program string }{
		"the same": {"a", "a", "new"}, "another image": {"a", "b", ""}, "interrupted": {"", "a", ""}, "only settings": {"a", "", ""}, "neither": {},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			n.write(program, "old")
			n.do("begin", protocol.Ahead, "0")
			if n.write(staged+program, "new"); test.has != "" {
				n.write(sourceFile, test.has)
			}
			n.do("begin", "good", "1", "base", test.wants)
			n.do("cleanup", protocol.Ahead)
			n.expect("good", "", "", map[string]string{staged + program: test.program})
			if kept := (&update{Node: n.open()}).facts().Staged; kept != (test.program != "") {
				t.Fatalf("Staged is %t", kept)
			} else if !kept {
				return
			}
			expectError(t, n.try(`{"Kubeadm": "good", "Programs": true, "Staged": true}`, "finish", "good"), "")
			n.do("start", "good", "false")
			if n.expect("good", succeeded, "", map[string]string{program: "new"}); strings.Contains(n.history(), stagedSocket) {
				t.Error("the layers were copied again")
			}
		})
	}
}

func TestAheadLeavesUpdatesAlone(t *testing.T) {
	n := newTestNode(t)
	expectError(t, n.try("", "begin", protocol.Ahead, "999999999999"), "when its update begins")
	n.do("begin", protocol.Ahead, "0")
	if n.do("cleanup", protocol.Ahead); n.tree.Exists(attempt) {
		t.Error("the files are still there")
	}
	n.prepare("broken")
	expectError(t, n.try("", "begin", protocol.Ahead, "0"), "another update")
	expectError(t, n.try("", "finish", protocol.Ahead, "a"), "another process")
	n.do("start", "broken", "true")
	n.do("cleanup", "broken")
	expectError(t, n.try("", "begin", protocol.Ahead, "0"), "another update")
	n.do("cleanup", protocol.Ahead)
	n.revert()
	n.expect("broken", "", "", oldFiles)
}

func TestAheadCausesNoEviction(t *testing.T) {
	for free, want := range map[int64]bool{160: true, 159: false, 149: true, 109: false, 30: true, 29: false} {
		if canSpare(10, free, 1000) != want {
			t.Errorf("with %d of 1000 free: want %t", free, want)
		}
	}
}

func TestTrialAheadCountsWhileItsInputsStay(t *testing.T) {
	const work = `{"Kubeadm": "%s /opt/policy", "Programs": true, "Staged": true}`
	for name, test := range map[string]struct {
		ahead, changed string
		trials         int
	}{
		"no change": {"good", "", 1}, "data": {"good", "/var/lib/etcd/db", 1}, "other settings": {"other", "", 2},
		"new file": {"good", "/etc/new", 2}, "edited file": {"good", "/etc/with blank", 2}, "named file": {"good", "/opt/policy/a", 2},
		"flags of the kubelet": {"good", kubeletFlags, 2}, "reboot": {"good", "/proc/sys/kernel/random/boot_id", 2},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			n.do("begin", protocol.Ahead, "0")
			n.write(sourceFile, "a")
			n.write("/proc/meminfo", enoughMemory)
			ahead := &update{Node: n.open(), Work: protocol.Work{Kubeadm: test.ahead + " /opt/policy", Programs: true, Staged: true}}
			if ahead.tryAhead(); test.changed != "" {
				n.write(test.changed, "another text")
			}
			n.do("begin", "good", "1", "base", "a")
			expectError(t, n.try(fmt.Sprintf(work, "good"), "finish", "good"), "")
			if trials := strings.Count(n.history(), "trial"); trials != test.trials {
				t.Errorf("%d trials, want %d", trials, test.trials)
			}
		})
	}
}

func TestFailedOrOmittedTrialAheadIsRepeated(t *testing.T) {
	for mode, memory := range map[string]string{"refused": enoughMemory, "untried": enoughMemory, "good": "MemAvailable: 1000000 kB"} {
		t.Run(mode, func(t *testing.T) {
			n := newTestNode(t)
			n.write("/proc/meminfo", memory)
			ahead := &update{Node: n.open(), Work: protocol.Work{Kubeadm: mode}}
			if ahead.tryAhead(); !ahead.OK() || ahead.wasTriedAhead() {
				t.Errorf("it counts as passed, or fails the transfer: %v", ahead.Err)
			}
		})
	}
}

func TestOnlyHarmlessImagesPrecedeTheDrain(t *testing.T) {
	const server, proxy, network = "k8s.io/kube-apiserver:v2 m sha256:1\n", "k8s.io/kube-proxy:v2 m sha256:2\n", "slipway.dev/network:v0 m sha256:"
	n := newTestNode(t)
	n.images = network + "3\n"
	n.write(stagedImages, server+proxy+network+"4\n")
	for _, digest := range []string{"1", "2", "4"} {
		n.write(stagedBlob("sha256:"+digest), "{}")
	}
	imported := func() string {
		return strings.Join(regexp.MustCompile(`kube-\w+|network`).FindAllString(n.tree.Text(imageArchive), -1), " ")
	}
	u := &update{Node: n.open()}
	if u.importHarmless(); imported() != "kube-apiserver kube-proxy" {
		t.Errorf("before the drain: %s; %v", imported(), u.Err)
	}
	n.images += server + proxy
	if u.importImages(); imported() != "network" {
		t.Errorf("after the drain: %s; %v", imported(), u.Err)
	}
	if u.removeUnusedImages(); !strings.HasSuffix(n.history(), "images remove k8s.io/kube-apiserver:v2") {
		t.Errorf("an unused attempt ends with: %s", n.calls[len(n.calls)-1])
	}
}

func TestInterruptedCleanUpKeepsTheNewImages(t *testing.T) {
	n := newTestNode(t)
	n.prepare("good")
	n.write(addedImages, "k8s.io/etcd:v2")
	n.do("start", "good", "false")
	n.open().Remove(dirty, idFile, stateFile)
	if n.do("cleanup", "good"); strings.Contains(n.history(), "etcd:v2") {
		t.Error("the image of the running etcd is removed")
	}
}
