// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"encoding/json"
	"io"
	"path/filepath"
	"strconv"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const seeJournal = "see journalctl -u " + protocol.UpdateUnit + " on the machine"

// Run runs a command for the attempt with an ID.
func Run(n *node.Node, command, id string, args []string, input io.Reader, output io.Writer) {
	u := &update{Node: n}
	switch {
	case command == "progress":
		u.Fail(json.NewEncoder(output).Encode(u.progress(id)))
	case command == "begin" && id == protocol.Ahead && len(args) == 1:
		u.inTurn(func() { u.beginAhead(u.number(args[0])) })
	case command == "finish" && id == protocol.Ahead && len(args) == 1:
		if json.NewDecoder(input).Decode(&u.Work) != nil {
			u.Work = protocol.Work{}
		}
		u.inTurn(func() { u.finishAhead(args[0]) })
	case command == "facts":
		u.Fail(json.NewEncoder(output).Encode(u.facts()))
	case command == "begin" && (len(args) == 2 || len(args) == 3):
		u.inTurn(func() {
			u.begin(id, u.number(args[0]), args[1], cmp.Or(args[2:]...))
			u.Fail(json.NewEncoder(output).Encode(u.facts()))
		})
	case command == "finish":
		if err := json.NewDecoder(input).Decode(&u.Work); err != nil {
			u.Failf("the files were cut off on their way to the machine")
		}
		u.inTurn(func() { u.finish(id) })
	case command == "start" && len(args) == 1:
		u.inTurn(func() { u.start(id, args[0] == "true") })
	case command == "rollback":
		u.inTurn(func() { u.rollBack(id) })
	case command == "cleanup":
		u.inTurn(func() { u.cleanUp(id) })
	default:
		u.Failf("%q with %d arguments is no command of an update", command, len(args))
	}
}

func (u *update) number(text string) int64 {
	number, err := strconv.ParseInt(text, 10, 64)
	u.Fail(err)
	return number
}

func (u *update) inTurn(work func()) {
	u.MakeFolder(folder, 0o700)
	u.Locked(folder, 2*time.Minute, work)
}

// progress waits some seconds for the end of a run. Frequent commands and reports would slow the node and the controllers down.
func (u *update) progress(id string) protocol.Progress {
	for round := 0; round < 80 && u.Get(stateFile) == running; round++ {
		u.Sleep(50 * time.Millisecond)
	}
	if u.Get(idFile) != id {
		return protocol.Progress{}
	}
	detail := u.Get(detailFile)
	if u.Has(untried) {
		detail += " (not fully tried)"
	}
	return protocol.Progress{State: u.Get(stateFile), Detail: detail, Staged: u.Has(sourceFile), Forward: u.Get(forwardFile), Backward: u.Get(backwardFile)}
}

func (u *update) start(id string, noReturn bool) {
	switch state := u.Get(stateFile); {
	case u.Get(idFile) != id || state == "":
		u.Failf("the update is not prepared on the machine")
	case state == prepared:
		if noReturn {
			u.Store(irreversible, "")
		}
		u.startUnit("start")
	}
}

// startUnit returns when the unit has left the present state. The unit changes it, so no state Running exists without a unit.
func (u *update) startUnit(verb string) {
	// A delayed command must not bring the old etcd back.
	if len(u.Entries(node.Fenced)) > 0 {
		u.Failf("a restore of etcd has fenced the machine: %s is not empty", node.Fenced)
	}
	before := u.Get(stateFile)
	u.Put(attempt+"/"+protocol.UpdateUnit, protocol.UnitFile)
	u.Do(func() error { return u.Tree.Link(protocol.UnitLink, "../"+protocol.UpdateUnit) })
	u.Sync(filepath.Dir(protocol.UnitLink))
	u.Systemctl("daemon-reload")
	u.Systemctl(verb, protocol.UpdateUnit)
	for deadline := u.Now().Add(20 * time.Second); u.OK() && u.Get(stateFile) == before; u.Sleep(50 * time.Millisecond) {
		if u.Now().After(deadline) {
			u.Failf("the unit does not start; " + seeJournal)
		}
	}
}

func (u *update) rollBack(id string) {
	switch state := u.Get(stateFile); {
	case u.Get(idFile) != id:
		u.Failf("the machine does not have the files of this update")
	case state == "" && u.Has(dirty):
		u.record(stateFile, failed)
	case state == "":
		u.record(stateFile, rolledBack)
	case state == prepared || state == running || state == succeeded:
		u.record(canceled, "")
		u.startUnit("restart")
	case state == rollingBack:
		u.Systemctl("start", protocol.UpdateUnit)
	}
}

// cleanUp keeps the old files of a damaged machine for the next attempt.
func (u *update) cleanUp(id string) {
	if u.Has(idFile) && u.Get(idFile) != id {
		return
	}
	if Runs(u.Node) {
		u.Failf("the update still runs; " + seeJournal)
	}
	u.removeUnit()
	u.removeUnusedImages()
	success := u.Get(stateFile) == succeeded
	if success || !u.Has(dirty) {
		u.removeOld()
	}
	u.loadWork()
	if success && u.Programs {
		u.unpinBefore(u.Previous)
	}
	for _, layer := range u.Lines(heldLayers) {
		u.Aside().Ctr("snapshots", "label", layer, keepLabel+"=")
	}
	u.Remove(idFile, heldLayers, attempt)
}

func (u *update) removeUnit() {
	if u.Has(protocol.UnitFile) {
		u.Aside().Systemctl("stop", protocol.UpdateUnit)
		u.Remove(protocol.UnitLink, protocol.UnitFile)
	}
}

func (u *update) removeOld() {
	u.Remove(dirty)
	for _, name := range u.Lines(savedImages) {
		u.Aside().Ctr("images", "remove", secondName(name))
	}
	u.Remove(old)
}
