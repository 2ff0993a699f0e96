// SPDX-License-Identifier: Apache-2.0

// Package node has the effects that updates and restores have on a node: durable files, programs, and static Pods.
//
// As with a bufio.Writer, the first error stays, and all later effects do nothing. So a sequence of steps needs no check after each one, and
// no marker can follow a step that has failed.
package node

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// Node is a container or a host with Kubernetes. It is not for concurrent use.
type Node struct {
	// Tree is for reading. Its changes ignore Err.
	Tree undo.Tree
	System
	// Err is the first failure.
	Err error
}

// OK reports whether nothing has failed.
func (n *Node) OK() bool { return n.Err == nil }

// Do runs an effect, unless something has failed.
func (n *Node) Do(effect func() error) {
	if n.OK() {
		n.Fail(effect())
	}
}

// Fail keeps the first error. err may be nil.
func (n *Node) Fail(err error) { n.Err = cmp.Or(n.Err, err) }

// Failf is Fail with a format.
func (n *Node) Failf(format string, args ...any) { n.Fail(fmt.Errorf(format, args...)) }

// Aside returns a copy whose failures do not count for this Node.
func (n *Node) Aside() *Node { return new(*n) }

// Run runs a program, and returns its output.
func (n *Node) Run(argv ...string) string { return n.RunWithin(100*time.Second, nil, argv...) }

// RunWithin is Run with a limit, and with additions to the environment.
func (n *Node) RunWithin(limit time.Duration, env []string, argv ...string) (output string) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if n.OK() {
		output, n.Err = n.Exec(ctx, env, argv...)
	}
	return output
}

// Systemctl runs systemctl.
func (n *Node) Systemctl(args ...string) string {
	return strings.TrimSpace(n.Run(append([]string{"systemctl"}, args...)...))
}

// Ctr runs containerd's client in the namespace of Kubernetes.
func (n *Node) Ctr(args ...string) string {
	return n.Run(append([]string{"ctr", "--namespace=k8s.io"}, args...)...)
}

// Locked runs work while it has the lock of an existing file or folder.
func (n *Node) Locked(path string, patience time.Duration, work func()) {
	file, err := os.Open(n.Tree.At(path))
	n.Fail(err)
	if err != nil {
		return
	}
	defer file.Close()
	for deadline := n.Now().Add(patience); n.OK(); n.Sleep(50 * time.Millisecond) {
		if syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			work()
			// Closing alone would leave the lock with a child process that another goroutine is just starting.
			n.Fail(syscall.Flock(int(file.Fd()), syscall.LOCK_UN))
			return
		}
		if n.Now().After(deadline) {
			n.Failf("another command does not end; it has locked %s", path)
		}
	}
}
