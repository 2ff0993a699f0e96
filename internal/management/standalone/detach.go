// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// slipwayLogName is the log of the background process.
const slipwayLogName = "slipway"

// Detach runs this program with other arguments in the background, and returns when that process has
// called MarkReady. The process must start the same data directory. It logs to logs/slipway.log there.
//
// Detach uses the options Home, TakeOver and Progress. Progress receives the phases of the other
// process.
//
// If the process ends early, the error contains its reason or its last output. When the context ends,
// Detach stops the process.
func Detach(ctx context.Context, options Options, arguments []string) (State, error) {
	home, err := datadir.Open(options.Home)
	if err != nil {
		return State{}, err
	}
	if err := home.Check(options.TakeOver); err != nil {
		return State{}, err
	}
	if home, err = home.Create(); err != nil {
		return State{}, err
	}
	if holder, running := datadir.FindLastingCluster(ctx, home); running {
		return State{}, datadir.LockedError(home, holder, true)
	}
	command, logOffset, err := detachedCommand(home, arguments)
	if err != nil {
		return State{}, err
	}
	if err := command.Start(); err != nil {
		return State{}, fmt.Errorf("start background process: %w", err)
	}
	_ = command.Stdout.(*os.File).Close()
	id, err := process.Identify(command.Process.Pid)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return State{}, err
	}
	exited := make(chan error, 1)
	go func() { exited <- command.Wait() }()
	reported := map[string]bool{}
	for {
		// Check for the exit before reading the state, to get the last state that the process wrote.
		var exit error
		hasExited := false
		select {
		case exit = <-exited:
			hasExited = true
		default:
		}
		var record datadir.RunState
		isOwnState := datadir.ReadJSON(home.StatePath(), &record) == nil && record.Identity == id
		if isOwnState {
			reportPhases(record.Phases, reported, options.Progress)
		}
		switch {
		case hasExited:
			return State{}, detachedStartError(home, exit, record, isOwnState, logOffset)
		case isOwnState && record.Ready:
			return Status(ctx, string(home))
		}
		if sleepErr := process.Sleep(ctx, 50*time.Millisecond); sleepErr != nil {
			// A canceled context would kill the process at once.
			if _, err := terminateProcess(context.WithoutCancel(ctx), id, downTimeout); err != nil {
				return State{}, errors.Join(sleepErr, err)
			}
			return State{}, fmt.Errorf("start background process: %w; it was stopped", sleepErr)
		}
	}
}

// detachedCommand also returns the size of the log, where the new output will begin.
func detachedCommand(home datadir.Dir, arguments []string) (*exec.Cmd, int64, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, 0, fmt.Errorf("find own binary: %w", err)
	}
	path := home.LogPath(slipwayLogName)
	if err := logfile.CopyTruncate(path, logfile.MaxBytes); err != nil {
		return nil, 0, err
	}
	output, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return nil, 0, datadir.ExplainWriteError(fmt.Errorf("open log: %w", err))
	}
	info, err := output.Stat()
	if err != nil {
		_ = output.Close()
		return nil, 0, fmt.Errorf("open log: %w", err)
	}
	command := exec.Command(self, arguments...)
	command.Env = append(os.Environ(), datadir.DetachedVariable+"=1")
	command.Stdout, command.Stderr = output, output
	// A session of its own: signals and the end of the terminal do not reach it.
	platform.Detach(command)
	closeInheritedOnExec()
	return command, info.Size(), nil
}

// closeInheritedOnExec keeps inherited files out of the background process. Otherwise it would hold a
// lock of flock(1), or keep a pipe open and block its reader. Go already does this for the files that it
// opens.
func closeInheritedOnExec() {
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return // the files stay open, which is harmless in most cases
	}
	for _, entry := range entries {
		if fd, err := strconv.Atoi(entry.Name()); err == nil && fd > 2 {
			platform.CloseOnExec(fd)
		}
	}
}

// reportPhases reports each start and each end of a phase once.
func reportPhases(phases []datadir.Phase, reported map[string]bool, progress func(string, bool, string)) {
	if progress == nil {
		return
	}
	for _, phase := range phases {
		if key := "began " + phase.Name; !reported[key] {
			reported[key] = true
			progress(phase.Name, false, "")
		}
		if key := "ended " + phase.Name; phase.Done && !reported[key] {
			reported[key] = true
			progress(phase.Name, true, phase.Detail)
		}
	}
}

func detachedStartError(home datadir.Dir, exit error, record datadir.RunState, isOwnState bool, logOffset int64) error {
	if isOwnState && record.Error != "" {
		return errors.New(record.Error)
	}
	status := "exit status 0"
	if exit != nil {
		status = exit.Error()
	}
	lines, _ := logfile.Tail(home.LogPath(slipwayLogName), logOffset, 10)
	if len(lines) == 0 {
		return fmt.Errorf("the background process ended before it was ready (%s) and printed nothing: for more output, run: %s", status, home.Command("up"))
	}
	return fmt.Errorf("the background process ended before it was ready (%s); last lines of %s:\n%s",
		status, home.LogPath(slipwayLogName), strings.Join(lines, "\n"))
}

// LogPath returns the log of the background process.
func (s State) LogPath() string { return datadir.Dir(s.Home).LogPath(slipwayLogName) }
