// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

type DownResult struct {
	// Running is true if a process ran the cluster.
	Running bool
	PID     int
	// Killed is true if the process did not end in time. That loses no data.
	Killed bool
	// Leftovers are the names of stopped child processes without a parent.
	Leftovers []string
	// Continued are the names of the processes that were suspended.
	Continued []string
	// Service is the systemd unit that ran the cluster, if any.
	Service string
	// Note describes a state that needs a further step.
	Note string
}

// downTimeout is longer than the release of stopped Pods (volumetasks.ClosingTimeout) and Stop take. After it, Down kills the process.
const downTimeout = 85 * time.Second

// Down stops the management cluster of a data directory, and returns when its processes have ended. It
// returns no error if none runs. When the context ends, Down kills the process.
//
// Down signals only the process that holds the lock, even if the directory was deleted while it ran. In
// a copy of a data directory it returns a *CopyError.
func Down(ctx context.Context, home string) (DownResult, error) {
	dir, err := datadir.Open(home)
	if err != nil {
		return DownResult{}, err
	}
	if _, err := dir.Format(); err != nil {
		return DownResult{}, err
	}
	var result DownResult
	holder, running := datadir.FindRunningCluster(dir)
	if !running {
		if holder.Identity, running, err = dir.FindClusterOfDeletedDir(); err != nil {
			return result, err
		}
	}
	if running {
		result.Running, result.PID = true, holder.PID
		var record datadir.RunState
		if datadir.ReadJSON(dir.StatePath(), &record) == nil && record.Identity == holder.Identity {
			result.Service = record.Service
		}
		result.Continued = datadir.ContinueSuspended(dir, holder.Identity)
		if result.Killed, err = terminateProcess(ctx, holder.Identity, downTimeout); err != nil {
			return result, err
		}
	} else {
		result.Note = dir.RestoreMessage()
		if result.Note != "" {
			return result, nil // the restore has stopped the remaining processes
		}
		if err := dir.CheckNotCopy(false); err != nil {
			return result, err
		}
	}
	// Without the lock, the remaining processes may belong to a new start.
	lock, err := existingLock(ctx, dir)
	if err != nil || lock == nil {
		return result, err
	}
	defer lock.Release()
	leftovers, err := supervisor.StopLeftovers(dir, 10*time.Second)
	for _, l := range leftovers {
		result.Leftovers = append(result.Leftovers, l.Name)
	}
	if err == nil {
		_ = os.Remove(dir.StatePath())
	}
	return result, err
}

// existingLock returns nil if there is no lock file, or if another process holds the lock.
func existingLock(ctx context.Context, dir datadir.Dir) (*datadir.Lock, error) {
	if _, err := os.Stat(dir.LockPath()); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	lock, err := datadir.AcquireLock(ctx, dir, datadir.LockTimeout)
	if errors.Is(err, datadir.ErrLocked) {
		return nil, nil
	}
	return lock, err
}

// terminateProcess reports whether it had to kill the process.
func terminateProcess(ctx context.Context, id process.Identity, limit time.Duration) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := id.Signal(syscall.SIGTERM); err != nil {
		if errors.Is(err, os.ErrProcessDone) {
			return false, nil
		}
		return false, fmt.Errorf("stop process %d: %w", id.PID, err)
	}
	for id.IsAlive() {
		if process.Sleep(ctx, 25*time.Millisecond) == nil {
			continue
		}
		// SIGHUP ends a Go program at once too, and systemd restarts a service after SIGKILL.
		_ = id.Signal(syscall.SIGHUP)
		for deadline := time.Now().Add(time.Second); id.IsAlive() && time.Now().Before(deadline); {
			time.Sleep(10 * time.Millisecond)
		}
		if err := id.Signal(os.Kill); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return false, fmt.Errorf("kill process %d: %w", id.PID, err)
		}
		for deadline := time.Now().Add(10 * time.Second); id.IsAlive(); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				return true, fmt.Errorf("process %d does not end, even after SIGKILL: it may be blocked by a disk", id.PID)
			}
		}
		return true, nil
	}
	return false, nil
}
