// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"errors"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// withdrawnFile marks a handover that Rejoin may undo.
const withdrawnFile = stateFolder + "/withdrawn"

// Withdraw is a Handover until Rejoin, also across reboots. It leaves a worker and a fenced control plane alone.
func (h *Host) Withdraw() error {
	if h.isDone("handover") || !h.tree.Exists(apiServerManifest) && !h.tree.Exists(withdrawnFile) {
		return nil
	}
	return inOrder(func() error { return h.tree.Commit(withdrawnFile, strings.NewReader("")) }, h.Handover)
}

// Rejoin undoes Withdraw, also an interrupted one.
func (h *Host) Rejoin() error {
	if !h.tree.Exists(withdrawnFile) {
		return nil
	}
	return h.locked(func() error {
		n := h.asNode()
		s, err := h.settings()
		n.Fail(err)
		n.Remove(doneFolder + "/handover")
		if n.Has(node.EndedManifest) && !n.Has(apiServerManifest) {
			n.Move(node.EndedManifest, apiServerManifest)
		}
		if s.Endpoint != nil {
			if n.Has(retiredFile) {
				n.Do(func() error { return h.system.dropEndpoint(*s.endpoint()) })
			}
			n.Remove(retiredFile)
			n.Do(func() error { return h.systemctl("start", endpointUnit) })
		}
		n.Remove(withdrawnFile)
		return n.Err
	})
}

// StopUntilReboot is a handover that changes nothing on the disk, so the next boot undoes it. The kubelet must have stopped.
func (h *Host) StopUntilReboot() error {
	s, err := h.settings()
	if err == nil && s.Endpoint != nil {
		err = h.killEndpoint()
	}
	if err != nil {
		return err
	}
	n, find := h.asNode(), func() []int { return h.processes(process.isAPIServer) }
	shutDown(n, find, s.endpoint())
	n.Kill(find)
	return n.Err
}

// killEndpoint stops the agent of the virtual IP so that it leaves the address in place, whichever version it has.
func (h *Host) killEndpoint() error {
	const folder = "/run/systemd/system/" + endpointUnit + ".d"
	err := inOrder(
		func() error { return h.tree.Write(folder+"/reboot.conf", "[Service]\nKillSignal=SIGKILL\n") },
		func() error { return h.systemctl("daemon-reload") },
		func() error { return h.stopUnits(endpointUnit) },
	)
	return errors.Join(err, h.tree.RemoveAll(folder, nil))
}
