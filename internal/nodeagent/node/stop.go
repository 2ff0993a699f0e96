// SPDX-License-Identifier: Apache-2.0

package node

import (
	"syscall"
	"time"
)

// killLimit is the time for killed processes to end.
const killLimit = 30 * time.Second

// Processes returns the IDs of the processes to stop that are still alive.
type Processes func() []int

// Stop ends processes gracefully, and kills them after a time. Handovers call its parts, with their own steps in between.
func (n *Node) Stop(find Processes, grace time.Duration) {
	n.Terminate(find)
	n.AwaitEnd(find, grace)
	n.Kill(find)
}

// Terminate sends one SIGTERM. A second one would end an API server at once.
func (n *Node) Terminate(find Processes) {
	for _, pid := range find() {
		n.signal(pid, syscall.SIGTERM)
	}
}

// AwaitEnd waits until the processes have ended, or the time has passed.
func (n *Node) AwaitEnd(find Processes, limit time.Duration) {
	for deadline := n.Now().Add(limit); n.OK() && len(find()) > 0 && n.Now().Before(deadline); {
		n.Sleep(100 * time.Millisecond)
	}
}

// Kill kills the processes, and waits for their end.
func (n *Node) Kill(find Processes) {
	deadline := n.Now().Add(killLimit)
	for pids, pause := find(), time.Duration(0); n.OK() && len(pids) > 0; pids, pause = find(), 50*time.Millisecond {
		if n.Now().After(deadline) {
			n.Failf("process %d does not end, and may be waiting for a disk or a file server; reboot the machine", pids[0])
		}
		for _, pid := range pids {
			n.signal(pid, syscall.SIGKILL)
		}
		n.Sleep(pause)
	}
}

// signal skips the ID 0 of a task without a process, which kill would take for the agent's group.
func (n *Node) signal(pid int, signal syscall.Signal) {
	if n.OK() && pid > 1 {
		n.Signal(pid, signal)
	}
}
