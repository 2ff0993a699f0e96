// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

// FindRunningCluster returns the process that runs the cluster. In a copied directory, the lock file
// names the original's process, which has another file open.
func FindRunningCluster(home Dir) (LockHolder, bool) {
	holder, known := readLockHolder(home)
	return holder, known && holder.IsAlive() && holder.HasOpen(home.LockPath())
}

// FindLastingCluster ignores a process that was just killed.
func FindLastingCluster(ctx context.Context, home Dir) (LockHolder, bool) {
	for started := time.Now(); ; {
		holder, running := FindRunningCluster(home)
		if !running || time.Since(started) >= exitTimeout || process.Sleep(ctx, 20*time.Millisecond) != nil {
			return holder, running
		}
	}
}

// FindClusterOfDeletedDir returns the process whose data directory was deleted while it ran. Its lock
// file has no name any longer, so other processes cannot see the lock. The process would restart its
// child processes in a new directory at the same path.
func (d Dir) FindClusterOfDeletedDir() (process.Identity, bool, error) {
	pids, err := process.List()
	if err != nil {
		return process.Identity{}, false, err
	}
	for _, pid := range pids {
		// Read the identity first: if another process gets the PID, Signal detects it.
		id, err := process.Identify(pid)
		if err == nil && slices.Contains(process.OpenFiles(pid), d.LockPath()+" (deleted)") {
			return id, true, nil
		}
	}
	return process.Identity{}, false, nil
}

// CheckNotDeletedWhileRunning prevents a second management cluster in a directory whose first one still
// runs.
func (d Dir) CheckNotDeletedWhileRunning() error {
	process, running, err := d.FindClusterOfDeletedDir()
	if err != nil || !running {
		return err
	}
	return fmt.Errorf("%s or its lock file was deleted, but its management cluster still runs (process %d): stop it first with: %s",
		string(d), process.PID, d.Command("down"))
}
