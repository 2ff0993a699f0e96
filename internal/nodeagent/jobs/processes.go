// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// process reads from /proc. The values of a process that has ended are empty.
type process struct {
	tree undo.Tree
	pid  int
}

func (p process) path(name string) string { return fmt.Sprintf("/proc/%d/%s", p.pid, name) }

func (p process) link(name string) string {
	target, _ := os.Readlink(p.tree.At(p.path(name)))
	return target
}

// status returns the first value of a field.
func (p process) status(field string) string {
	_, after, _ := strings.Cut(p.tree.Text(p.path("status")), "\n"+field+":\t")
	return after[:max(0, strings.IndexAny(after, " \t\n"))]
}

// shares reports whether the process is in the same namespace as the agent.
func (p process) shares(namespace string) bool {
	own, err := os.Readlink(p.tree.At("/proc/self/ns/" + namespace))
	return err == nil && own == p.link("ns/"+namespace)
}

// isAPIServer is false for the API server of another cluster that runs in a Pod, which has a network namespace of its own, and for
// that of a management cluster on this host, which is in no Pod.
func (p process) isAPIServer() bool { return p.servesAPI() && isInPodOfNode(p) }

func (p process) servesAPI() bool {
	program, _, _ := strings.Cut(p.tree.Text(p.path("cmdline")), "\x00")
	return filepath.Base(program) == "kube-apiserver" && p.shares("net")
}

// isInPodOfNode is replaced by tests that have no cgroups.
var isInPodOfNode = func(p process) bool { return p.isInPod(p.tree.Text("/proc/1/cgroup")) }

// isInstalled reports whether the process runs a program of the node archive, such as a shim.
func (p process) isInstalled() bool { return undo.Within(p.link("exe"), binFolder) && p.shares("mnt") }

// isInPod compares the process's cgroups with systemd's, because the host may itself be a container, or run other clusters' nodes.
func (p process) isInPod(systemdGroups string) bool {
	groups := "\n" + p.tree.Text(p.path("cgroup"))
	for line := range strings.Lines(systemdGroups) {
		root := strings.TrimSuffix(strings.TrimSuffix(strings.TrimSpace(line), "init.scope"), "/")
		if strings.Contains(groups, "\n"+root+"/kubepods.slice/") || strings.Contains(groups, "\n"+root+"/kubepods/") {
			return true
		}
	}
	return false
}

// processes returns the live processes that match.
func (h *Host) processes(match func(process) bool) []int {
	var pids []int
	for _, path := range h.tree.Glob("/proc/[0-9]*") {
		pid, err := strconv.Atoi(filepath.Base(path))
		p := process{h.tree, pid}
		// The first thread of a process is a zombie while the others still end.
		isCandidate := err == nil && pid != 1 && pid != os.Getpid()
		if isCandidate && match(p) && (p.status("State") != "Z" || p.status("Threads") != "1") {
			pids = append(pids, pid)
		}
	}
	return pids
}

// killAll kills the processes that match, and waits for their end.
func (h *Host) killAll(match func(process) bool) error {
	n := h.asNode()
	n.Kill(func() []int { return h.processes(match) })
	return n.Err
}

func (h *Host) asNode() *node.Node { return &node.Node{Tree: h.tree, System: signals{to: h.system}} }

// signals is a node.System with the signals of a Host.
type signals struct {
	node.Linux
	to system
}

func (s signals) Signal(pid int, signal syscall.Signal) { s.to.signal(pid, signal) }

// killContainers does not ask containerd, which may be broken. The shims end last, because they collect their children.
func (h *Host) killContainers() error {
	systemdGroups, shims := h.tree.Text("/proc/1/cgroup"), h.processes(process.isInstalled)
	isContainer := func(p process) bool {
		parent, _ := strconv.Atoi(p.status("PPid"))
		return p.isInPod(systemdGroups) || slices.Contains(shims, parent)
	}
	return inOrder(
		func() error { return h.killAndThaw(isContainer) },
		func() error {
			return h.killAndThaw(func(p process) bool { return p.isInstalled() || p.isInPod(systemdGroups) })
		},
	)
}

// killAndThaw is killAll for a match that includes all Pods. It thaws them only after the signal, so that a frozen Pod does not write again.
func (h *Host) killAndThaw(match func(process) bool) error {
	n, signalled := h.asNode(), false
	n.Kill(func() []int {
		if signalled {
			h.thawPods()
		}
		signalled = true
		return h.processes(match)
	})
	return n.Err
}
