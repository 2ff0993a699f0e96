// SPDX-License-Identifier: Apache-2.0

package care

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	patchLimit = time.Hour
	// outputLimit is the size at which the output continues in a new file. Only the previous one is kept.
	outputLimit = 1 << 20

	// The files in the folder of a patch command. That of the state has running, succeeded, or the cause of a failure.
	commandFile, stateFile, outputFile, olderOutputFile = "/command", "/state", "/output", "/output.1"
	running, succeeded, failed                          = "Running", "Succeeded", "Failed"
)

func folderOf(id string) string { return protocol.PatchFolder + "/" + id }

// patchState recognizes a running unit by its lock, because systemd does not answer while a patch updates it.
func (c care) patchState(folder string) (state, problem string) {
	if !c.Has(folder + stateFile) {
		return "", ""
	}
	lock, err := os.Open(c.Tree.At(folder))
	c.Fail(err)
	if err != nil {
		return "", ""
	}
	defer lock.Close()
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil {
		return running, ""
	}
	problem = c.Get(folder + stateFile)
	switch problem {
	case succeeded:
		return succeeded, ""
	case running:
		problem = "it was interrupted"
		c.Aside().Remove(folder + commandFile)
	}
	return failed, fmt.Sprintf("%s; its output is in %s on the host", problem, folder+outputFile)
}

func (c care) refuseDuringPatch() {
	for _, folder := range c.Entries(protocol.PatchFolder) {
		if state, _ := c.patchState(folder); state == running {
			c.Failf("a patch command still runs; wait, or end it with \"systemctl stop %s\" on the host", protocol.PatchUnit)
		}
	}
}

// startPatch returns when the unit has begun. The states of earlier commands stay, so that a delayed request repeats none.
func (c care) startPatch(id string, input io.Reader) {
	var command string
	if json.NewDecoder(input).Decode(&command) != nil {
		c.Failf("the patch command was cut off on its way to the host")
		return
	}
	folder := folderOf(id)
	c.MakeFolder(folder, 0o700)
	c.Locked(protocol.PatchFolder, time.Minute, func() {
		if c.Has(folder + stateFile) {
			return
		}
		c.refuseDuringPatch()
		for _, other := range c.Entries(protocol.PatchFolder) {
			if other != folder {
				c.Remove(other+commandFile, other+outputFile, other+olderOutputFile)
			}
		}
		c.Store(folder+commandFile, command)
		c.startUnit(protocol.PatchUnit, "patch-unit", id)
		for deadline := c.Now().Add(20 * time.Second); c.OK() && !c.Has(folder+stateFile); c.Sleep(50 * time.Millisecond) {
			if c.Now().After(deadline) {
				c.Failf("the patch command does not start; see journalctl -u %s on the host", protocol.PatchUnit)
			}
		}
	})
}

func (c care) runPatch(id string, limit time.Duration) {
	folder := folderOf(id)
	c.Locked(folder, time.Minute, func() {
		if c.Has(folder + stateFile) {
			return
		}
		c.Store(folder+stateFile, running)
		if !c.OK() {
			return
		}
		result := execute(c.Tree.At(folder), limit)
		c.Remove(folder + commandFile) // it may have secrets
		c.Store(folder+stateFile, result)
	})
}

// execute returns the new state. systemd ends the processes that remain.
func execute(folder string, limit time.Duration) string {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	script, _ := os.ReadFile(folder + commandFile) // sh reports an error
	words := append(interpreter(string(script)), folder+commandFile)
	command, output := exec.CommandContext(ctx, words[0], words[1:]...), &rotatingOutput{folder: folder}
	// After an update of a library, needrestart would restart this very unit.
	command.Env = append(os.Environ(), "PATH="+node.SearchPath, "HOME=/root", "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1")
	command.Stdout, command.Stderr, command.WaitDelay = output, output, time.Second
	_, _ = output.Write(nil) // messages name the file, also for a silent command
	err := command.Run()
	exit, ended := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return succeeded
	case ctx.Err() != nil:
		return fmt.Sprintf("it did not end within %s", limit)
	case ended && exit.Exited():
		return fmt.Sprintf("exit code %d", exit.ExitCode())
	}
	return err.Error()
}

// interpreter follows a first line with #!, also on a file system with noexec. Without its -e, a failed script could count as a success.
func interpreter(script string) []string {
	first, _, _ := strings.Cut(script, "\n")
	if named, found := strings.CutPrefix(first, "#!"); found && strings.TrimSpace(named) != "" {
		return strings.Fields(named)
	}
	return []string{"/bin/sh"}
}

// rotatingOutput never fails, because a broken pipe would end a package manager in the middle of its work.
type rotatingOutput struct {
	folder string
	size   int
}

func (o *rotatingOutput) Write(data []byte) (int, error) {
	o.size += len(data)
	if o.size > outputLimit {
		_ = os.Rename(o.folder+outputFile, o.folder+olderOutputFile)
		o.size = len(data)
	}
	if file, err := os.OpenFile(o.folder+outputFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err == nil {
		_, _ = file.Write(data)
		_ = file.Close()
	}
	return len(data), nil
}
