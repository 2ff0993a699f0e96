// SPDX-License-Identifier: Apache-2.0

// Package update updates a node in place, and rolls that back. docs/concepts/in-place-nodes.md describes the steps.
//
// The controllers' commands prepare an attempt, and a unit of systemd carries it out. All state is in the files below, so each step can be
// repeated after a kill or a reboot. Earlier versions wrote the same files with a script. An attempt that one of them has prepared has that
// script in its unit, and the commands here start, watch and end it.
package update

import (
	"encoding/json"
	"log"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	hostFolder = "/var/lib/slipway/host"
	folder     = hostFolder + "/update"
	// hostAgent is the agent that has installed a host. Containers have none.
	hostAgent  = protocol.HostAgent
	heldLayers = folder + "/layers"
)

// The files of one attempt.
const (
	attempt      = protocol.UpdateFolder
	idFile       = attempt + "/id"
	stateFile    = attempt + "/state"
	workFile     = attempt + "/work.json"
	detailFile   = attempt + "/detail"
	forwardFile  = attempt + "/forward"
	backwardFile = attempt + "/backward"
	kubeadmFile  = attempt + "/kubeadm.yaml"
	filesScript  = attempt + "/files.sh"
	staged       = attempt + "/image"        // programs and images from the provider
	originals    = attempt + "/originals"    // removed files as a new machine has them
	rendered     = attempt + "/rendered"     // kubeadm's output
	programList  = attempt + "/programs"     // the staged paths that differ on the node
	reserve      = attempt + "/reserve"      // space with which a failure can be recorded and undone on a full disk
	damaged      = attempt + "/damaged"      // an earlier attempt was not rolled back
	irreversible = attempt + "/irreversible" // the new etcd converts its data
	canceled     = attempt + "/cancel"
)

// The files for a rollback. They outlast failed attempts.
const (
	old         = folder + "/old"
	savedList   = old + "/paths"       // each path before it changes
	saved       = old + "/tree"        // their copies; a path without one did not exist
	savedImages = old + "/images"      // the names that have got another image
	changedList = old + "/changed"     // the user's files that differ
	restartList = old + "/restarted"   // the components that restart
	dirty       = protocol.UpdateDirty // the node has changed
	disturbed   = old + "/disturbed"   // services may have restarted
	handingOver = old + "/handover"
	copied      = old + "/copied"   // the copy of etcd is from before these attempts
	crossing    = old + "/crossing" // the image of an etcd whose start is the point of no return
	crossed     = old + "/crossed"
)

// The states of an attempt, as in package inplace.
const (
	prepared    = "Prepared"
	running     = "Running"
	rollingBack = "RollingBack"
	succeeded   = "Succeeded"
	rolledBack  = "RolledBack"
	failed      = "Failed"
)

type update struct {
	*node.Node
	protocol.Work
	// starts counts the runs of the unit, and began is the time of this one.
	starts int
	began  time.Time
	// kubelet keeps its connection between polls.
	kubelet kubeapi.Client
}

// Runs reports whether the unit has work.
func Runs(n *node.Node) bool {
	state := n.Get(stateFile)
	return state == running || state == rollingBack
}

// Unprepare makes the controllers prepare an attempt again that has not begun, because the node has changed since they rendered its files.
func Unprepare(n *node.Node) {
	if n.Get(stateFile) == prepared {
		n.Remove(stateFile)
	}
}

func (u *update) loadWork() {
	if u.Has(workFile) {
		u.Fail(json.Unmarshal([]byte(u.Get(workFile)), &u.Work))
	}
}

// record writes a file also on a full disk.
func (u *update) record(path, text string) {
	first := u.Aside()
	first.Store(path, text)
	if !first.OK() {
		u.Remove(reserve)
		u.Store(path, text)
	}
}

func (u *update) report(detail string) {
	u.Store(detailFile, detail)
	if u.OK() {
		log.Print(detail)
	}
}

// blamed is a problem, followed by the lines of a log that may explain it.
type blamed string

func (b blamed) Error() string { return string(b) }

func (u *update) blame(problem, messages string) {
	var kept strings.Builder
	for line := range strings.SplitSeq(messages, "\n") {
		if !isChatter(line) {
			kept.WriteString(line[:min(len(line), 1000)] + "\n")
		}
	}
	u.Fail(blamed(problem + "\n" + u.redact(node.LastLines(kept.String(), 1000))))
}

func (u *update) freeMiB(path string) int64 {
	var s unix.Statfs_t
	u.Fail(unix.Statfs(u.Tree.At(path), &s))
	return int64(s.Bavail) * s.Bsize >> 20
}

func (u *update) needSpace(path string, mebibytes int64) {
	if free := u.freeMiB(path); free < mebibytes {
		u.Failf("the update needs %d MiB in %s, and the disk has %d MiB; free some space on the machine", mebibytes, path, free)
	}
}

// checkSpace leaves room for the copy of etcd, and for two copies of the programs.
func (u *update) checkSpace() {
	var database int64
	if u.Minor {
		database = u.Size(u.EtcdMember()+"/snap/db") >> 20
	}
	u.needSpace(folder, database+64)
	if len(u.Lines(programList)) == 0 {
		return
	}
	u.needSpace(folder, database+512)
	if u.Has(hostAgent) {
		u.needSpace(filepath.Dir(hostAgent), 512)
	} else {
		u.needSpace("/usr/bin", 512)
	}
}
