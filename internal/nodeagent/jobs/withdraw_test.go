// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"fmt"
	"testing"
)

func newControlPlane(t *testing.T) *testHost {
	h := newTestHost(t)
	h.setArchive(nodeArchive, `"container": false`)
	h.must(h.Install())
	h.bootstrap()
	return h
}

func TestRejoinUndoesOnlyWithdraw(t *testing.T) {
	h := newControlPlane(t)
	before := h.state()
	for n, wasKilled := 1, true; wasKilled; n++ {
		if wasKilled = h.killedAt(n, h.Withdraw); !wasKilled && h.tree.Exists(apiServerManifest) {
			t.Error("the API server would start again")
		}
		h.killedAt(1+n%3, h.Rejoin)
		h.must(h.Rejoin())
		h.expectState(before, fmt.Sprint("step ", n))
	}
	if h.must(inOrder(h.Handover, h.Withdraw, h.Rejoin)); h.tree.Exists(apiServerManifest) {
		t.Error("the handover of a deletion is undone")
	}
}

func TestStopUntilRebootChangesNoFile(t *testing.T) {
	h := newControlPlane(t)
	before := h.state()
	h.addProcess(40, "kube-apiserver", "/machine/kubepods.slice/b.scope", "host")
	if h.must(h.StopUntilReboot()); !h.ran("kill 15 40") || h.isDone("handover") {
		t.Errorf("ran %q", h.commands)
	}
	h.expectState(before, "the handover")
}
