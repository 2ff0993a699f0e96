// SPDX-License-Identifier: Apache-2.0

package update

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const program = "/usr/bin/kubelet"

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
	expectError(t, n.try("", "begin", protocol.Ahead, "999999999999"), "at its turn")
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
