// SPDX-License-Identifier: Apache-2.0

package node

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// listenerLimit is the time for a terminated API server to close its port. It writes to etcd first, which may be slow or down.
	listenerLimit = 15 * time.Second
	// requestGrace is the time for its open requests. It would wait much longer for watches, which clients reopen anyway.
	requestGrace = 3 * time.Second
)

// AwaitRequests gives a terminated API server the time to answer its open requests. The server sends its clients away only when it
// closes its port, and a server that is slow at that is also slow to answer.
func (n *Node) AwaitRequests(apiServer Processes) {
	listening, start := slices.Clone(apiServer()), n.Now()
	n.AwaitEnd(func() []int {
		listening = slices.DeleteFunc(listening, func(pid int) bool { return !n.hasListener(pid) })
		return listening
	}, listenerLimit)
	n.AwaitEnd(apiServer, requestGrace+n.Now().Sub(start))
}

// hasListener reports whether a process has an open TCP port.
func (n *Node) hasListener(pid int) bool {
	const stateColumn, inodeColumn, listening = 3, 9, "0A"
	sockets := map[string]bool{}
	for line := range strings.Lines(n.Tree.Text("/proc/net/tcp") + n.Tree.Text("/proc/net/tcp6")) {
		if columns := strings.Fields(line); len(columns) > inodeColumn && columns[stateColumn] == listening {
			sockets["socket:["+columns[inodeColumn]+"]"] = true
		}
	}
	return slices.ContainsFunc(n.Tree.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)), func(file string) bool {
		target, _ := os.Readlink(n.Tree.At(file))
		return sockets[target]
	})
}
