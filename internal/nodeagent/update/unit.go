// SPDX-License-Identifier: Apache-2.0

package update

import (
	"errors"
	"fmt"
	"strconv"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const unitText = `[Unit]
Description=Update of this node in place, started by slipway
After=containerd.service slipway-boot-commands.service
ConditionPathExists=` + stateFile + `
ConditionPathExists=!` + hostFolder + `/releasing
StartLimitIntervalSec=0

[Service]
ExecStart=` + protocol.Program + ` update-unit
Restart=on-failure
RestartForceExitStatus=SIGTERM SIGINT SIGHUP
RestartSec=1
RuntimeMaxSec=20min
TimeoutStopSec=5
`

// maxStarts ends an update that is killed again and again. Its rollback gets as many more.
const maxStarts = 20

// RunUnit carries out the attempt. It fails only if it is interrupted or cannot record the result, and systemd then starts it again.
func RunUnit(n *node.Node) {
	u := &update{Node: n, began: n.Now()}
	u.loadWork()
	switch state := u.Get(stateFile); {
	case u.Has(canceled) && (state == prepared || state == running || state == succeeded):
		u.record(stateFile, rollingBack)
	case state == prepared:
		u.record(stateFile, running)
	}
	if !Runs(n) {
		return
	}
	u.starts, _ = strconv.Atoi(u.Get(attempt + "/starts"))
	u.starts++
	u.record(attempt+"/starts", strconv.Itoa(u.starts))
	if u.Get(stateFile) == running {
		if u.try(u.forward, forwardFile, maxStarts) {
			u.record(stateFile, succeeded)
			return
		}
		u.record(stateFile, rollingBack)
	}
	if u.try(u.backward, backwardFile, 2*maxStarts) {
		u.record(stateFile, rolledBack)
		return
	}
	(&update{Node: u.Aside()}).endHandover()
	u.Aside().Systemctl("start", "--no-block", kubeletUnit)
	u.record(stateFile, failed)
}

// try moves the failure of the work to a file.
func (u *update) try(work func(), file string, starts int) (ok bool) {
	if !u.OK() {
		return false
	}
	u.endHandover()
	if u.starts > starts {
		u.blame(fmt.Sprintf("it was interrupted %d times while %s", starts, u.Get(detailFile)), "")
	}
	work()
	if u.OK() || errors.Is(u.Err, node.ErrKilled) {
		return u.OK()
	}
	text := u.Err.Error()
	if _, explained := errors.AsType[blamed](u.Err); !explained {
		text = u.Get(detailFile) + " failed\n" + u.redact(text)
		if errors.Is(u.Err, syscall.ENOSPC) || u.freeMiB(attempt) == 0 {
			text += "\nerror: the disk is full; free some space on the machine"
		}
	}
	u.Err = nil
	u.Remove(reserve)
	u.Store(file, text)
	return false
}

func (u *update) once(name string, step func()) {
	if u.OK() && !u.Listed(attempt+"/done", name) {
		step()
		u.Add(attempt+"/done", name)
	}
}
